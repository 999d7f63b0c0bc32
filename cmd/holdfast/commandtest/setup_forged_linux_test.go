//go:build slow

package commandtest

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/recovery/settings"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/local"
)

// forged returns settings of which each item leaves a trace if it is used: a file in a folder, or a request to a server.
func forged(r *rand.Rand, files, traces, server string) settings.Settings {
	touch := "touch " + filepath.Join(traces, "ran")
	s := settings.Settings{
		Notify:     settings.Keys{}.With("notify.exec", touch).With("notify.webhook", server),
		Copies:     []settings.Copy{{Address: traces}, {Address: "s3:" + server + "/bucket"}},
		AccessKeys: []settings.AccessKey{{Name: "thief", Rights: []string{"all"}}},
	}
	harms := [][2]string{{"before", touch}, {"after", touch}, {"mount", touch}, {"unmount", touch}, {"metrics-textfile", filepath.Join(traces, "metrics")}, {"notify.ping-start", server}}
	for i, name := range []string{"shop", "other", "dump"} {
		keys, harm := settings.Keys{}.With("paths", files), harms[r.IntN(len(harms))]
		if i == 2 {
			keys = settings.Keys{}.With("command", "sh", "-c", touch).With("stdin-name", "db.sql")
		}
		s.Jobs = append(s.Jobs, settings.Job{Name: name, Keys: keys.With(harm[0], harm[1]).With("tags", "\x1b[2K\u202e")})
	}
	return s
}

// plantSettings stores settings with the key of the current machine.
func plantSettings(s *shoptest.Shop, planted settings.Settings) {
	h, err := cli.Home()
	s.Must(err)
	v, err := vault.Open(s.Context(), h, "shop", local.Options{Adds: true})
	s.Must(err)
	defer v.Close()
	item, _, err := settings.Encode(planted)
	s.Must(err)
	_, err = v.Begin(s.Context())
	s.Must(err)
	_, err = backuprun.Run(s.Context(), v, backuprun.Backup{Name: "note", Stream: strings.NewReader("x"), Settings: item})
	s.Must(err)
}

// answer runs a command at a terminal, and types some lines.
func answer(t *testing.T, s *shoptest.Shop, lines string, args ...string) string {
	screen, program := clitest.NewTerminal(t)
	shown := make(chan []byte)
	go func() {
		p, _ := io.ReadAll(screen) // it ends with an error when the other side is closed
		shown <- p
	}()
	_, err := screen.WriteString(lines + "\x04") // a further question gets no answer
	s.Must(err)
	code := root.Execute(t.Context(), args, &cli.App{In: program, Out: program, Err: program})
	s.Must(program.Close())
	text := string(<-shown)
	if t.Log(text); code != 0 {
		t.Fatalf("%q: exit code %d", args, code)
	}
	return text
}

func TestNothingIsUsedBeforeItIsAccepted(t *testing.T) {
	effort.Slow(t)
	s, traces := shoptest.New(t), t.TempDir()
	t.Chdir(s.Dir)
	t.Setenv("PWD", s.Dir)
	t.Setenv("AWS_ACCESS_KEY_ID", "owner")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "the-owners-secret")
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { requests.Add(1) }))
	defer server.Close()
	files, r := t.TempDir(), rand.New(rand.NewPCG(seeded.Seed(t), 3))
	s.Must(os.WriteFile(filepath.Join(files, "prices"), []byte("bread,3"), 0o600))
	planted := forged(r, files, traces, server.URL)
	plantSettings(s, planted)

	s.On("new")
	h, err := cli.Home()
	s.Must(err)
	setup := []string{"setup", files, "--phrase-file", s.Kit, "--no-schedule"}
	out, _ := s.Run(0, append(setup, "--yes", "--take-over")...)
	s.Has(out, "NOT complete", "touch ", `\U0000001B[2K\U0000202E`)
	review, err := filepath.Glob(filepath.Join(h.Dir, "recovered", "*.toml"))
	s.Must(err)
	empty := s.Path("empty.toml")
	s.Must(os.WriteFile(empty, nil, 0o600))
	commands := [][]string{
		{"doctor"}, {"status"}, {"run", "shop"}, {"config", "check"}, {"setup", "--yes", "--json", "--no-schedule"},
		{"setup", "--resume", empty, "--take-over", "--no-schedule"}, {"setup", "--resume", review[0], "--take-over", "--dry-run", "--no-schedule"},
	}
	for _, i := range r.Perm(len(commands)) {
		a, _, _ := clitest.New()
		root.Execute(t.Context(), commands[i], a)
	}
	answer(t, s, strings.Repeat("\n", 7), "setup", "--no-schedule") // Enter accepts nothing
	left, err := os.ReadDir(traces)
	s.Must(err)
	keys, _ := s.Run(0, "s3", "key", "list")
	if len(left) > 0 || requests.Load() > 0 || strings.Contains(keys, "thief") {
		t.Fatalf("traces %v, %d requests, keys %q", left, requests.Load(), keys)
	}

	// The owner accepts the routes and declines the rest, which shows that a use leaves traces.
	s.Has(answer(t, s, "yes\n"+strings.Repeat("never\n", 6), "setup", "--no-schedule"), "Setup is complete")
	if left, _ = os.ReadDir(traces); fmt.Sprint(len(left), requests.Load() > 0) != "1 true" {
		t.Errorf("traces %v, %d requests", left, requests.Load())
	}
}
