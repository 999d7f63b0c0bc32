package workdir

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Dir is the absolute folder at which relative paths begin. The zero value is the working folder of this process.
type Dir string

// Path returns a name under which this process finds the file. It does not clean the name: behind a link, ".." and a
// final slash mean something else than the names alone tell.
func (d Dir) Path(name string) string {
	if d == "" || name == "" || filepath.IsAbs(name) {
		return name
	}
	own, drive := filepath.VolumeName(string(d)), filepath.VolumeName(name)
	if drive != "" && !strings.EqualFold(drive, own) { // Windows has a working folder for each drive
		return name
	}
	rest := name[len(drive):]
	if rest != "" && os.IsPathSeparator(rest[0]) { // on Windows, the root of the folder's drive
		return own + rest
	}
	const separator = string(filepath.Separator)
	return strings.TrimSuffix(string(d), separator) + separator + rest
}

// Paths is Path for each name.
func (d Dir) Paths(names []string) (paths []string) {
	for _, name := range names {
		paths = append(paths, d.Path(name))
	}
	return paths
}

// Has reports whether there is a file of that name, which may be a link that leads nowhere.
func (d Dir) Has(name string) bool {
	_, err := os.Lstat(d.Path(name))
	return err == nil
}

// LookPath is exec.LookPath for a command that will run in the folder. Its error has the name as it was given.
func (d Dir) LookPath(program string) (string, error) {
	if filepath.Base(program) == program {
		return exec.LookPath(program)
	}
	path, err := exec.LookPath(d.Path(program))
	if failed, ok := errors.AsType[*exec.Error](err); ok {
		failed.Name = program
	}
	return path, AsGiven(err, program)
}

// AsGiven puts a name back into the fresh error of a call that got its Path.
func AsGiven(err error, name string) error {
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		failed.Path = name
	}
	return err
}
