//go:build slow

package setupcmd_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/cmd/holdfast/setupcmd"
	"holdfast/internal/dev/effort"
	"holdfast/testnet"
	"holdfast/testnet/stories/shoptest"
)

// TestMain puts this test program on the PATH as holdfast.
func TestMain(m *testing.M) {
	effort.Patient()
	setupcmd.IgnoreOtherServers()
	// A store's service starts this file under its own name. Running the tests there would start a further service.
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		os.Exit(root.Main())
	}
	testscript.Main(m, map[string]func(){"holdfast": func() { os.Exit(root.Main()) }})
}

// street is a closed network of five, and a shop whose crontab is a file.
type street struct {
	*shoptest.Shop
	home, files string
}

const fakeCrontab = `#!/bin/sh
[ -e "$HOLDFAST_HOME/no-cron" ] && { echo no cron here >&2; exit 1; }
if [ "$1" = -l ]; then cat "$HOLDFAST_HOME/table" 2>/dev/null; exit 0; fi
cat >"$HOLDFAST_HOME/table.new" && mv "$HOLDFAST_HOME/table.new" "$HOLDFAST_HOME/table"
`

func newStreet(t *testing.T) *street {
	effort.Slow(t)
	n, err := testnet.InProcess(t.Context(), testnet.Config{Dir: t.TempDir(), Nodes: 5, Capacity: 2 << 30, Closed: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	s := &street{Shop: &shoptest.Shop{TB: t, Net: n, Dir: t.TempDir()}}
	s.furnish(t)
	return s
}

// furnish gives the shop its files, a home folder and a scheduler.
func (s *street) furnish(t *testing.T) {
	s.files = s.Path("shop")
	s.write(s.Path("bin", "crontab"), fakeCrontab)
	s.write(s.Path("bin", "systemctl"), "#!/bin/sh\n[ \"$3\" = cron.target ]\n") // it knows only that cron runs
	s.write(s.Path("shop", "prices.csv"), "bread,3\n")
	t.Setenv("PATH", s.Path("bin")+":"+os.Getenv("PATH"))
	t.Setenv("HOME", s.Path("user"))
	t.Setenv("PWD", s.Dir)
	t.Chdir(s.Dir)
}

// at moves to a new machine that has the pass of a node's operator, or none.
func (s *street) at(t *testing.T, node string) *street {
	next := *s
	next.Shop = s.In(t)
	t.Chdir(s.Dir)
	next.home = os.Getenv(cli.EnvHome)
	if node != "" {
		next.Must(os.CopyFS(next.home, os.DirFS(s.Net.Home(node))))
		next.Must(os.Chmod(next.home, 0o700))
	}
	return &next
}

func (s *street) write(path, text string) {
	s.Must(os.MkdirAll(filepath.Dir(path), 0o700))
	s.Must(os.WriteFile(path, []byte(text), 0o700))
}

func (s *street) inHome(name ...string) string { return filepath.Join(s.home, filepath.Join(name...)) }

func (s *street) args(more ...string) []string {
	return append([]string{"setup", s.files, "--yes", "--json", "--scheduler", "cron"}, more...)
}

type line struct {
	Type               string `json:"message_type"`
	Step, State, Vault string
}

// patiently is Run, but repeats a command that has failed for lack of answers: on a starved machine any node
// may be late. It returns the output of all runs.
func (s *street) patiently(code int, args ...string) (out, errs string) {
	s.Helper()
	for end := time.Now().Add(4 * time.Minute); ; {
		a, stdout, stderr := clitest.New()
		a.Now = func() time.Time { return time.Now().Add(s.Ahead) }
		got := root.Execute(s.Context(), args, a)
		if out, errs = out+stdout.String(), errs+stderr.String(); got == code {
			return out, errs
		}
		if got != unanswered || time.Now().After(end) {
			s.Fatalf("%q: exit code %d, not %d\n%s%s", args, got, code, stdout, stderr)
		}
	}
}

// setup returns the steps that were done or have failed, and the vault.
func (s *street) setup(code int, more ...string) (steps, vault string) {
	s.Helper()
	out, _ := s.patiently(code, s.args(more...)...)
	for text := range strings.Lines(out) {
		var l line
		s.Must(json.Unmarshal([]byte(text), &l))
		switch {
		case l.Type == "setup":
			vault = l.Vault
		case l.Type == "setup_step" && l.State == "done" && !slices.Contains(strings.Fields(steps), l.Step):
			steps += " " + l.Step
		case l.Type == "setup_step" && l.State == "failed" && code != 0 && !strings.Contains(steps, "!"+l.Step):
			steps += " !" + l.Step
		}
	}
	return strings.TrimSpace(steps), vault
}

func (s *street) does(want string, code int, more ...string) (vault string) {
	s.Helper()
	got, vault := s.setup(code, more...)
	if got != want {
		s.Errorf("the steps are %q, not %q", got, want)
	}
	return vault
}

func (s *street) says(code int, part string, args ...string) {
	s.Helper()
	out, errs := s.patiently(code, args...)
	s.Has(out+errs, part)
}
