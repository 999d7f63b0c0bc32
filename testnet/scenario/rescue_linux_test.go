//go:build slow

package scenario

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
)

const rescueDir = "../../docs/rescue"

// rescuer runs the Python reader of docs/rescue.
type rescuer struct {
	python string
	age    string // the folder with the age command
	stdin  string
}

// newRescuer skips the test where the reader cannot run.
func newRescuer(t *testing.T) rescuer {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes")
	}
	python, err := findPython()
	if err != nil {
		t.Skip(err)
	}
	// The test cache sees only the files that this process opens.
	sources, err := filepath.Glob(rescueDir + "/*.py")
	must(t, err)
	for _, name := range append(sources, "testdata/rescue_trees.py", "testdata/rescue_false_disk.py", "testdata/rescue_false_charter.py", "testdata/rescue_false_values.py", "testdata/rescue_carried.py") {
		_, err := os.ReadFile(name)
		must(t, err)
	}
	// go tool would ignore the build flags, and so compile the standard library again.
	age := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "go", "run", "-exec", "cp", "filippo.io/age/cmd/age", age).CombinedOutput(); err != nil {
		t.Fatalf("build age: %v\n%s", err, out)
	}
	return rescuer{python: python, age: age}
}

// findPython prefers the system's Python, since another on the PATH does not see Debian's packages.
func findPython() (string, error) {
	const needs = "import cbor2, mnemonic, nacl, zstandard, shutil, sys; assert sys.version_info >= (3, 11) and shutil.which('b3sum')"
	for _, python := range []string{"/usr/bin/python3", "python3"} {
		if exec.Command(python, "-c", needs).Run() == nil {
			return python, nil
		}
	}
	return "", errors.New("needs Python 3.11 and the packages that docs/rescue/README.md lists")
}

// script runs a Python file, checks its exit code, and returns its standard output and error.
func (r rescuer) script(t *testing.T, code int, args ...string) (out, said string) {
	t.Helper()
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), r.python, append([]string{"-B"}, args...)...)
	cmd.Env = append(os.Environ(), "PATH="+r.age+":"+os.Getenv("PATH"), "PYTHONPATH="+rescueDir)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(r.stdin), &stdout, &stderr
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != code {
		t.Fatalf("%q: %v, want exit %d\n%s%s", args, err, code, &stdout, &stderr)
	}
	return stdout.String(), stderr.String()
}

// run runs the reader on disks.
func (r rescuer) run(t *testing.T, code int, disks []string, args ...string) (out, said string) {
	t.Helper()
	all := []string{rescueDir + "/rescue.py"}
	for _, disk := range disks {
		all = append(all, "--from", disk)
	}
	return r.script(t, code, append(all, args...)...)
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in:\n%s", part, text)
		}
	}
}

func wantFile(t *testing.T, path string, want []byte) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != string(want) {
		t.Errorf("%s: %d bytes that differ from the %d stored, %v", path, len(got), len(want), err)
	}
}

// volumes returns the main volumes of some nodes of a test network.
func volumes(net string, nodes ...int) (dirs []string) {
	for _, n := range nodes {
		dirs = append(dirs, filepath.Join(net, "nodes", fmt.Sprint("node-", n), "volume"))
	}
	return dirs
}

func TestRescueReaderOnUnusualTrees(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	newRescuer(t).script(t, 0, "testdata/rescue_trees.py")
}
