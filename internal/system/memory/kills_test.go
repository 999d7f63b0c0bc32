package memory

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

const (
	boot   = "proc/sys/kernel/random/boot_id"
	vmstat = "proc/vmstat"
	events = "cg/job/memory.events"
)

func limitedMachine(t *testing.T) string {
	return machineWith(t, map[string]string{
		boot: "first\n", vmstat: "oom_kill 7\n", cgroups: "0::/job\n", mountFile: mountV2,
		"cg/job/memory.max": "16777216\n", events: "oom 3\noom_kill 2\n",
	})
}

func TestCauseOfAKill(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has cgroups")
	}
	const certain = "for lack of memory (limit: 16.0 MiB)"
	for name, c := range map[string]struct {
		files map[string]string
		gone  bool
		want  string
	}{
		"by a signal":              {},
		"for memory":               {files: map[string]string{vmstat: "oom_kill 8\n", events: "oom_kill 3\n"}, want: certain},
		"beside another's kill":    {files: map[string]string{vmstat: "oom_kill 8\n"}},
		"in a service":             {files: map[string]string{vmstat: "oom_kill 8\n"}, gone: true, want: "probably " + certain},
		"in a service by a signal": {gone: true},
		"before a reboot":          {files: map[string]string{boot: "second\n", vmstat: "oom_kill 8\n", events: "oom_kill 3\n"}},
	} {
		root := limitedMachine(t)
		mark := markAt(root, 0)
		for name, text := range c.files {
			put(t, root, name, text)
		}
		if c.gone {
			must(t, os.RemoveAll(filepath.Join(root, "cg/job")))
		}
		if got := mark.causeAt(root); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// vanish leaves a command's note without its lock.
func vanish(t *testing.T, n Notes, command string, started time.Time) {
	t.Helper()
	elsewhere := Notes{Dir: t.TempDir(), root: n.root}
	end, err := elsewhere.Begin(command, started)
	must(t, err)
	defer end()
	must(t, os.CopyFS(n.Dir, os.DirFS(elsewhere.Dir)))
}

func TestNotesKeepOnlyKillsForMemory(t *testing.T) {
	n, now := Notes{Dir: t.TempDir(), root: limitedMachine(t)}, time.Now()
	expect := func(now time.Time, want string, files int) {
		t.Helper()
		var commands []string
		for _, k := range n.Kills(now) {
			commands = append(commands, k.Command)
		}
		if left, _ := os.ReadDir(n.Dir); strings.Join(commands, ", ") != want || len(left) != files {
			t.Fatalf("the kills are %q with %d files, want %q with %d", commands, len(left), want, files)
		}
	}
	end, err := n.Begin("serve s3", now)
	must(t, err)
	vanish(t, n, "restore", now)
	put(t, n.Dir, notePrefix+"torn", `{"cause":"none`)
	expect(now, "", 1)

	vanish(t, n, "backup", now.Add(-time.Hour))
	vanish(t, n, "backup", now)
	vanish(t, n, "store run", now.Add(-time.Minute))
	put(t, n.root, events, "oom_kill 5\n")
	expect(now, "backup, store run", 3)

	end()
	put(t, n.root, boot, "second\n")
	expect(now, "backup, store run", 2)
	expect(now.Add(keepKill+time.Hour), "", 0)
}
