package keyfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"holdfast/internal/system/linkguard"
)

// Guard is what keeps others on a machine from reading a file.
type Guard int

const (
	Private  Guard = iota // its mode, or on Windows what its folder grants
	Exposed               // nothing: the mode lets others read it
	Modeless              // nothing on this disk: FAT and exFAT, which USB sticks have, and some shares know no modes
)

// Of returns what guards the file at path, and its mode.
func Of(path string) (Guard, fs.FileMode, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Exposed, 0, err
	}
	mode := info.Mode().Perm()
	switch {
	case runtime.GOOS == "windows" || mode&0o077 == 0:
		return Private, mode, nil
	case modeless(path) || inventsModes(filepath.Dir(path)):
		return Modeless, mode, nil
	}
	return Exposed, mode, nil
}

// inventsModes reports whether a new file in a folder, made for its owner alone, is shown
// with another mode: so do shares and drivers for disks of other systems.
func inventsModes(dir string) bool {
	f, err := linkguard.CreateTemp(dir, ".holdfast-mode-*")
	if err != nil {
		return false
	}
	defer linkguard.Remove(f.Name())
	defer f.Close()
	info, err := f.Stat()
	return err == nil && info.Mode().Perm()&0o077 != 0
}
