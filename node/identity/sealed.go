package identity

import (
	"errors"
	"os"
	"path/filepath"
)

// The folder of a node's keys, and its name after `node move` has sealed the node's folder.
const (
	KeysName       = "keys"
	SealedKeysName = "keys.moved"
)

// ErrMoved says that a folder is sealed: its node runs elsewhere, or is on its way there.
var ErrMoved = errors.New("the node has moved out of this folder")

// IsSealed reports whether the node has moved out of dir. Saved keys that are put there do not change that.
func IsSealed(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, SealedKeysName))
	return err == nil
}
