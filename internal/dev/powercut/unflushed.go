package powercut

import (
	"path"
	"slices"
	"testing"
)

// Unflushed returns what a power cut would take back now, as sorted paths below Dir: the files and folders that
// it would lose or change, and the removed ones that it would bring back.
func (d *Disk) Unflushed() (written, removed []string) {
	s := d.stateAt(d.Now())
	var walk func(dir string, folder *file)
	walk = func(dir string, folder *file) {
		saved := entriesAfter(folder.saved)
		for name, f := range folder.entries {
			at := path.Join(dir, name)
			switch {
			case f == nil && saved[name] != nil:
				removed = append(removed, at)
			case f == nil:
			case f != saved[name]:
				written = append(written, at)
			case f.Mode.IsDir():
				walk(at, f)
			case slices.ContainsFunc(s.unflushed, func(c change) bool { return c.of == f }):
				written = append(written, at)
			}
		}
	}
	walk("", s.files[rootID])
	slices.Sort(written)
	slices.Sort(removed)
	return written, removed
}

// WantFlushed fails the test if a power cut would now take back anything of an operation that has just ended.
func (d *Disk) WantFlushed(t testing.TB, operation string) {
	t.Helper()
	if written, removed := d.Unflushed(); written != nil || removed != nil {
		t.Errorf("a power cut after %s would lose %q, and bring back %q", operation, written, removed)
	}
}
