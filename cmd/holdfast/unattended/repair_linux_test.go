//go:build slow

package unattended

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
)

func TestAWorkingNodeGetsNoProgramThatItsAccountCannotStart(t *testing.T) {
	// Both stand for programs outside the temporary folder. Only its owner has access to the second.
	const public, private = "/bin/sh", "/proc/self/auxv"
	old := filepath.Join(t.TempDir(), "holdfast")
	if err := os.WriteFile(old, []byte("old"), 0o700); err != nil {
		t.Fatal(err)
	}
	machinesNode := timer.Unit{Name: unitkind.Node.Name("") + "1", Program: old}
	usersNode := timer.Unit{Name: unitkind.Node.Name("") + "2", Program: old, User: true}
	job := timer.Unit{Name: unitkind.Job.Name("") + "shop-1", Program: old}
	for _, c := range []struct {
		unit          timer.Unit
		faults        []timer.Fault
		program, want string
	}{
		{machinesNode, nil, private, old},
		{machinesNode, []timer.Fault{timer.TurnedOff}, private, old},
		{machinesNode, []timer.Fault{timer.ProgramGone}, private, private},
		{machinesNode, nil, public, public},
		{usersNode, nil, private, private},
		{job, nil, private, private},
	} {
		if got := repairOf(c.unit, c.faults, c.program).Next; got != c.want {
			t.Errorf("%s with faults %v, repaired by %s, starts %s, want %s", c.unit.Name, c.faults, c.program, got, c.want)
		}
	}
}
