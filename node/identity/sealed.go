package identity

import (
	"fmt"
	"os"
	"path/filepath"

	"holdfast/internal/errkind"
)

// The folder of a node's keys, and its name after `node move` has sealed the node's folder.
const (
	KeysName       = "keys"
	SealedKeysName = "keys.moved"
)

// What a folder has while a node moves into it.
const (
	// ArrivalName is the move's note, which is the folder's first file.
	ArrivalName = "move.json"
	// StagedSuffix ends the name of what the node must not use yet, such as the folder of its keys.
	StagedSuffix = ".moving"
)

// ErrArriving says that a node is on its way into a folder, and cannot run there yet.
var ErrArriving = errkind.New(errkind.Config, "a node is moving into this folder, and the move is not finished")

// ErrMoved says that a folder is sealed: its node runs elsewhere, or is on its way there.
var ErrMoved = errkind.New(errkind.Config, "the node has moved out of this folder")

// IsSealed reports whether the node has moved out of dir. Saved keys that are put there do not change that.
func IsSealed(dir string) bool { return has(dir, SealedKeysName) }

// CheckNoMove returns ErrMoved or ErrArriving for a folder in which a move keeps any node from running.
//
// SPEC: No node runs or is made in a folder that is sealed, or that has `move.json` and awaits its keys.
func CheckNoMove(dir string) error {
	awaitsKeys := !has(dir, KeysName) || has(dir, KeysName+StagedSuffix)
	switch {
	case IsSealed(dir):
		return fmt.Errorf("%w: %s", ErrMoved, dir)
	case awaitsKeys && has(dir, ArrivalName):
		return fmt.Errorf("%w: %s", ErrArriving, dir)
	}
	return nil
}

func has(dir, name string) bool {
	_, err := os.Lstat(filepath.Join(dir, name))
	return err == nil
}
