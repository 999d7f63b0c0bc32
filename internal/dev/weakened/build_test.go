package weakened

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"holdfast/internal/dev/effort"
)

// build is the module with some files replaced. It compiles the tests of a package once, when they first run.
type build struct {
	module, dir string
	environment []string

	mu       sync.Mutex
	programs map[string]string // by the folder of their package
}

func newBuild(t *testing.T, module string, files map[string]string) *build {
	t.Helper()
	module, err := filepath.Abs(module)
	if err != nil {
		t.Fatal(err)
	}
	b := &build{module: module, dir: t.TempDir(), programs: map[string]string{}}
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	for name, text := range files {
		overlay.Replace[filepath.Join(module, name)] = write(t, b.dir, fmt.Sprintf("%d.go", len(overlay.Replace)), text)
	}
	list, err := json.Marshal(overlay)
	if err != nil {
		t.Fatal(err)
	}
	// The tests get the overlay too, since some of them build programs or list packages.
	flags := os.Getenv("GOFLAGS") + " -overlay=" + write(t, b.dir, "overlay.json", string(list))
	b.environment = []string{"GOFLAGS=" + flags, "RAPID_NOFAILFILE=1"}
	return b
}

func write(t *testing.T, dir, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (b *build) command(ctx context.Context, folder, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = filepath.Join(b.module, folder)
	cmd.Env = append(cmd.Environ(), b.environment...)
	return cmd
}

func (b *build) program(t *testing.T, folder string) string {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.programs[folder] == "" {
		program := filepath.Join(b.dir, fmt.Sprintf("%d.test.exe", len(b.programs)))
		compile := b.command(t.Context(), folder, "go", "test", "-c", "-tags=slow", "-vet=off", "-ldflags=-s", "-o", program)
		if out, err := compile.CombinedOutput(); err != nil {
			t.Fatalf("build the tests of %s: %v\n%s", folder, err, out)
		}
		b.programs[folder] = program
	}
	return b.programs[folder]
}

// fails runs a test without a rule. A test that hangs, or whose program crashes elsewhere, has not failed.
func (b *build) fails(t *testing.T, rule string, test named) bool {
	t.Helper()
	cmd := b.command(t.Context(), test.folder, b.program(t, test.folder), "-test.timeout=5m", "-test.failfast", "-test.run=^"+test.test+"$")
	cmd.Env = append(cmd.Env, switchVariable+"="+rule, "RAPID_SHRINKTIME=1ms")
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	return err != nil && strings.Contains(string(out), "--- FAIL: "+test.test+" ")
}

func TestOneBuildLeavesOutOnlyTheChosenRule(t *testing.T) {
	effort.Slow(t)
	const code = `package p
const limit = 1
type counter struct{ n int }
func (c *counter) add(_ string, more ...int) { c.n += len(more) }
func (counter) allows(n int) (ok bool) { ok = n <= limit; return }
func same[T comparable](a, b T) bool { return a == b }
`
	const tests = `package p
import "testing"
func TestAdd(t *testing.T) { var c counter; if c.add("", 5, 6); c.n != 2 { t.Fail() } }
func TestAllows(t *testing.T) { if new(counter).allows(2) { t.Fail() } }
func TestSame(t *testing.T) { if same(1, 2) { t.Fail() } }
`
	module := t.TempDir()
	write(t, module, "go.mod", "module p\ngo 1.26\n")
	write(t, module, "p.go", code)
	write(t, module, "p_test.go", tests)
	rules := []struct {
		from, to, fails string
		shared          bool
	}{
		{"len(more)", "0", "TestAdd", true},
		{"c.n +=", "c.n =", "", true},
		{"n <= limit", "true", "TestAllows", true},
		{"a == b", "true", "TestSame", true},
		{"limit = 1", "limit = 2", "", false},
	}
	s := newSwitchable(module)
	for _, r := range rules {
		shared, err := s.add(r.from, map[string]string{"p.go": strings.Replace(code, r.from, r.to, 1)})
		if err != nil || shared != r.shared {
			t.Fatalf("%s: shared: %v, %v", r.from, shared, err)
		}
	}
	b := newBuild(t, module, s.texts())
	for _, r := range rules {
		for _, test := range []string{"TestAdd", "TestAllows", "TestSame"} {
			if got := b.fails(t, r.from, named{".", test}); got != (test == r.fails) {
				t.Errorf("without %q, %s fails: %v", r.from, test, got)
			}
		}
	}
}
