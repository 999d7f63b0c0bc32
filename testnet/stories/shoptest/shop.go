package shoptest

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/snapshot"
	"holdfast/testnet"
)

// Shop is a vault on four nodes, and machines that come to it.
type Shop struct {
	testing.TB
	Net      *testnet.Network
	Dir, Kit string
	Ahead    time.Duration // of the machine's clock
}

func New(t testing.TB) *Shop { return NewAt(t, nil) }

// NewAt is New with clocks for the nodes.
func NewAt(t testing.TB, clock func(node string) func() time.Time) *Shop {
	return NewOn(t, testnet.Config{Clock: clock})
}

// NewOn is New with other settings for the four nodes.
func NewOn(t testing.TB, c testnet.Config) *Shop {
	c.Dir, c.Nodes, c.Operators, c.Capacity = t.TempDir(), 4, 4, 2<<30
	n, err := testnet.InProcess(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	s := &Shop{TB: t, Net: n, Dir: t.TempDir()}
	s.Kit = s.Path("kit")
	s.On("first")
	s.Run(0, "vault", "create", "shop", "--bootstrap", n.Bootstrap()[0], "--kit", s.Kit, "--yes", "--retention", "0s", "--cooling-off", "0s", "--trash", "1h")
	return s
}

// In returns the same shop for a subtest, on a machine of its own.
func (s Shop) In(t *testing.T) *Shop {
	s.TB = t
	s.On(filepath.Base(t.Name()))
	return &s
}

func (s *Shop) Path(name ...string) string { return filepath.Join(s.Dir, filepath.Join(name...)) }

func (s *Shop) On(machine string) {
	s.Setenv(cli.EnvHome, s.Path("machines", machine, "home"))
	s.Setenv(cli.EnvCache, s.Path("machines", machine, "cache"))
}

func (s *Shop) Must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// Run expects an exit code, and returns standard output and error.
func (s *Shop) Run(code int, args ...string) (out, errs string) {
	s.Helper()
	a, stdout, stderr := clitest.New()
	a.Now = func() time.Time { return time.Now().Add(s.Ahead) }
	if got := root.Execute(s.Context(), args, a); got != code {
		s.Fatalf("%q: exit code %d, not %d\n%s%s", args, got, code, stdout, stderr)
	}
	return stdout.String(), stderr.String()
}

func (s *Shop) Has(text string, parts ...string) {
	s.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			s.Errorf("no %q in:\n%s", part, text)
		}
	}
}

// Backup writes a file of a host, and backs up the host's folder.
func (s *Shop) Backup(host, name string, data []byte) {
	s.Must(os.MkdirAll(s.Path(host), 0o700))
	s.Must(os.WriteFile(s.Path(host, name), data, 0o600))
	s.Run(0, "backup", "--host", host, s.Path(host))
}

// Restored returns a host's file from a restore of all hosts; nil if it is not there.
func (s *Shop) Restored(target, host, name string) []byte {
	p, _ := os.ReadFile(filepath.Join(target, host, snapshot.PathIn(s.Path(host, name))))
	return p
}

func (s *Shop) Read(path string) string {
	s.Helper()
	p, err := os.ReadFile(path)
	s.Must(err)
	return string(p)
}

func (s *Shop) ShardFiles() []string {
	all, err := filepath.Glob(filepath.Join(s.Net.NodeDir("*"), "volume", "shards", "*", "*", "*", "*"))
	s.Must(err)
	return all
}
