package jobs

import (
	"errors"
	"io/fs"
	"path/filepath"

	"holdfast/internal/system/linkguard"
)

// This file holds the scheduled drill that waits for a job to mount its disk.

// Drill is a command of this program, and the folder in which it was started.
type Drill struct {
	Args []string
	Dir  string
}

func drillFile(vault string) string { return "drill-" + vault + ".json" }

// LeaveDrill keeps a drill for the next run of a job of a vault, which is given by its ID.
func (b Book) LeaveDrill(vault string, d Drill) error { return b.write(".", drillFile(vault), d) }

// WaitingDrill returns what LeaveDrill has kept.
func (b Book) WaitingDrill(vault string) (d Drill, waits bool) {
	err := b.read(".", drillFile(vault), &d) // its timer writes a damaged one again
	return d, err == nil && len(d.Args) > 0
}

// DropDrill undoes LeaveDrill.
func (b Book) DropDrill(vault string) error {
	if err := linkguard.Remove(filepath.Join(b.dir, drillFile(vault))); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
