package relocate

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"holdfast/internal/system/atomicfile"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
)

// This file holds when the old folder can run. Sealing renames its keys, which stops older programs as well.

// ErrReleased says that the keys have left for a folder in which the node may have voted since.
var ErrReleased = errors.New("the node's keys have already left for another folder")

// releaseName holds the ID of the folder for which the keys have left.
const releaseName = "moved-to"

// seal can be repeated. The caller holds the folder's lock.
func seal(ctx context.Context, dir string) error {
	if identity.IsSealed(dir) {
		return syncDir(dir)
	}
	if _, err := identity.ReadKeys(dir); err != nil {
		return err
	}
	return steps(ctx,
		func() error { return remove(dir, releaseName) }, // a folder that was unsealed by hand still has one
		func() error { return rename(dir, identity.KeysName, identity.SealedKeysName) })
}

// releasedTo returns the ID of the folder for which the keys have left; empty if they have not.
func releasedTo(dir string) (string, error) {
	if !identity.IsSealed(dir) || !exists(dir, releaseName) {
		return "", nil
	}
	text, err := readGuarded(filepath.Join(dir, releaseName), maxLine)
	if id := strings.TrimSpace(string(text)); id != "" {
		return id, err
	}
	return "", errors.Join(ErrReleased, err)
}

// release notes the one folder that may get the keys.
func release(dir, folder string) error {
	to, err := releasedTo(dir)
	if err != nil {
		return err
	}
	if to != "" && to != folder {
		return ErrReleased
	}
	return atomicfile.WriteOwned(filepath.Join(dir, releaseName), []byte(folder+"\n"), 0o600)
}

// Cancel lets the node in dir run there again. It returns ErrReleased once the keys have left. With force, the
// operator vouches that the node has never run in the new folder, and never will.
func Cancel(ctx context.Context, dir string, force bool) (err error) {
	if _, err := nodeconfig.ReadConfig(dir); err != nil || !identity.IsSealed(dir) {
		return err
	}
	unlock, err := nodeconfig.LockFolder(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	if exists(dir, releaseName) && !force {
		return ErrReleased
	}
	return steps(ctx,
		func() error { return remove(dir, releaseName) },
		func() error { return rename(dir, identity.SealedKeysName, identity.KeysName) })
}

// rename durably renames an entry of a folder, if it is there.
func rename(dir, from, to string) error {
	if !exists(dir, from) {
		return nil
	}
	if err := inGuarded(dir, func(root *os.Root) error { return atomicfile.RenameIn(root, from, to) }); err != nil {
		return err
	}
	return syncDir(dir)
}

// remove durably removes a file of a folder, if it is there.
func remove(dir, name string) error {
	if err := inGuarded(dir, func(root *os.Root) error { return root.Remove(name) }); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return syncDir(dir)
}

// syncDir passes over a share that has no way to flush a folder.
func syncDir(dir string) error {
	return atomicfile.SyncDirIfAble(dir)
}
