//go:build slow

package scenario

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// story is a vault of code 2/4 on its worst day, and the timeline of that day.
type story struct {
	guarded
	vault, snapshot string
	evidence        string // file
	began           time.Time
}

// The whole of the worst day. With -v it prints the timeline from the incident to the last file.
func TestWorstDay(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	s := story{guarded: newGuarded(t, 4, time.Hour), evidence: filepath.Join(t.TempDir(), "incident.html")}
	s.vault, s.snapshot = s.guarded.vault(t), s.once(t)
	s.run(t, 0, "drill", "--all")
	s.began = time.Now()
	s.deletion(t)
	s.sabotage(t)
	s.recovery(t)
}

func (s story) note(t *testing.T, what string) {
	t.Helper()
	t.Logf("%5.1f s  %s", time.Since(s.began).Seconds(), what)
}

// elsewhere runs a command on a machine that has never seen the vault, and returns what it printed.
func (s story) elsewhere(t *testing.T, code int, args ...string) string {
	t.Helper()
	var out strings.Builder
	r, err := Machine{Program: program, Dir: t.TempDir()}.Do(t.Context(), Call{Args: args, Stdout: &out})
	wantCode(t, r, err, code)
	return out.String()
}

func (s story) asGuardian(t *testing.T, who int, args ...string) string {
	t.Helper()
	return s.elsewhere(t, 0, append(args, "--key", s.keys[who], "--vault", s.vault, "--bootstrap", s.Net.BootstrapFile())...)
}

func (s story) deletion(t *testing.T) {
	request := s.run(t, 14, "forget", s.snapshot, "--apply", "--phrase-file", s.Kit, "--reason", "housekeeping").Request
	s.note(t, "an administrator with the words asks to delete the backup")
	s.asGuardian(t, 0, "guardian", "approve", request)
	s.asGuardian(t, 1, "guardian", "approve", request)
	s.until(t, 0, []int{14, 20}, "release", "run", request)
	s.note(t, "two deceived guardians approve, and the backup goes to the trash")
	s.asGuardian(t, 2, "guardian", "undo", request)
	wait(t, "all shards are back", func() bool {
		r, err := s.Machine.Run(t.Context(), "check")
		return err == nil && r.Code == 0 && r.Shards > 0 && r.Present == r.Shards
	})
	s.note(t, "the third guardian takes it back")
	must(t, os.WriteFile(s.evidence, []byte(s.asGuardian(t, 2, "incident", "export")), 0o600))
	s.note(t, "she saves the evidence")
}

func (s story) sabotage(t *testing.T) {
	for _, name := range s.Net.Names() {
		breakNode(t, s.Net, testnet.Kill, name)
	}
	for _, path := range []string{s.Kit, s.Machine.Dir, s.Net.NodeDir("node-1"), s.Net.NodeDir("node-2")} {
		must(t, os.RemoveAll(path))
	}
	s.note(t, "he stops all nodes, and destroys the kit, the shop's machine and two of four disks")
}

func (s story) recovery(t *testing.T) {
	target := t.TempDir()
	args := []string{"recover", "--offline", "--share", s.keys[0], "--share", s.keys[2], "--target", target}
	args = append(args, "--from", volumeOf(s.Net, "node-3"))
	if said := s.elsewhere(t, 22, args...); !strings.Contains(said, "op-4") {
		t.Errorf("the disk that would help is not named:\n%s", said)
	}
	s.note(t, "two guardians try the first disk, and are told whose disk to fetch")
	s.elsewhere(t, 0, append(args, "--from", volumeOf(s.Net, "node-4"))...)
	hosts, _ := filepath.Glob(filepath.Join(target, "[^.]*"))
	if len(hosts) != 1 {
		t.Fatalf("hosts' folders: %q", hosts)
	}
	_, err := testnet.Compare(t.Context(), s.Tree.Dir, filepath.Join(hosts[0], s.Tree.Dir))
	must(t, err)
	s.note(t, "with the second disk the last file is back")
	s.elsewhere(t, 0, "incident", "verify", s.evidence, "--vault", s.vault)
	if page, _ := os.ReadFile(s.evidence); !strings.Contains(string(page), "housekeeping") {
		t.Error("the evidence lacks the request")
	}
	s.note(t, "the evidence verifies without a network")
}
