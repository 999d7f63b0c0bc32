package linkguard

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// PinFolder calls do with a path for the folder dir. That path is valid during the call, in this process and as the
// working folder of a child. A user other than root gets dir itself.
func PinFolder(dir string, do func(dir string) error) error {
	if os.Geteuid() != 0 {
		return do(dir)
	}
	root, err := OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	opened, err := root.Open(".")
	if err != nil {
		return err
	}
	defer opened.Close()
	alias := fmt.Sprintf("/proc/self/fd/%d", opened.Fd())
	if _, err := os.Stat(alias); err != nil {
		return do(dir)
	}
	if err = do(alias); err != nil && strings.Contains(err.Error(), alias+"/") {
		return aliasError{err, alias + "/", strings.TrimSuffix(dir, "/") + "/"}
	}
	return err
}

// PinPath calls do with another form of path, in which the folder is pinned. The last name is not judged, so do must not
// follow a link there.
func PinPath(path string, do func(path string) error) error {
	dir, name := filepath.Split(path) // Dir would resolve a ".." without regard to links
	dir = cmp.Or(dir, ".")
	return PinFolder(dir, func(opened string) error {
		if opened == dir {
			return do(path)
		}
		return do(opened + "/" + name)
	})
}

// aliasError names a folder as the caller knows it.
type aliasError struct {
	err        error
	alias, dir string
}

func (e aliasError) Error() string { return strings.ReplaceAll(e.err.Error(), e.alias, e.dir) }
func (e aliasError) Unwrap() error { return e.err }
