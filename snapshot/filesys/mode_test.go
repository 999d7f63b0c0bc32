package filesys

import (
	"io/fs"
	"testing"

	"holdfast/snapshot"
)

// In a folder of Windows there are junctions, as My Music, and what OneDrive has a copy of: neither is
// unread every night. A disk that is mounted there is.
func TestUsualMode(t *testing.T) {
	for name, c := range map[string]struct {
		mode      fs.FileMode
		attribute bool
		want      snapshot.Type
	}{
		"file":             {0o644, false, snapshot.File},
		"folder":           {fs.ModeDir | 0o755, true, snapshot.Dir},
		"link to a folder": {fs.ModeSymlink | 0o777, true, snapshot.Symlink},
		"junction":         {fs.ModeIrregular | 0o666, true, snapshot.Symlink},
		"file in OneDrive": {fs.ModeIrregular | 0o666, false, snapshot.File},
		"folder in it":     {fs.ModeIrregular | fs.ModeDir | 0o777, true, snapshot.Dir},
	} {
		if got, ok := snapshot.TypeOf(usualMode(c.mode, c.attribute)); !ok || got != c.want {
			t.Errorf("%s: %q", name, got)
		}
	}
	if !IsVolume(`\\?\Volume{2eca078d-5cbc-43d3-aff8-7e8511f60d0e}\`) || IsVolume(`C:\Users\ann\Music`) {
		t.Error("a mounted disk is taken for a link, or a link for one")
	}
}
