// Package shipped gives tests the shipped program. Only tests import it.
package shipped

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
)

// With calls run with the path of a copy of the program, and returns its exit status. A TestMain calls it.
func With(run func(program string) int) int {
	dir, err := os.MkdirTemp("", "holdfast-program-")
	if err != nil {
		fmt.Fprintln(os.Stderr, "build holdfast:", err)
		return 1
	}
	defer os.RemoveAll(dir)
	program := filepath.Join(dir, "holdfast")
	if out, err := build(program).CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "build holdfast: %v: %s\n", err, out)
		return 1
	}
	return run(program)
}

// build uses go run where it can. Unlike go build, that keeps the linked program in the build cache, so all
// packages and later runs share one link.
func build(to string) *exec.Cmd {
	const main = "holdfast/cmd/holdfast"
	if runtime.GOOS == "windows" {
		return exec.Command("go", "build", "-o", to, main)
	}
	return exec.Command("go", "run", "-exec", "cp", main, to)
}
