package download

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/offsite/layout"
)

// This file keeps the folder equal to the listing. An earlier download may be of a later time, or of another copy.
// Its other files are set aside, where no reader looks. They are never deleted: the copy may have lost them since.

const (
	asideName   = "set-aside"
	trashFolder = "trash/"
)

func (c *Copy) path(name string) string { return filepath.Join(c.Dir, filepath.FromSlash(name)) }

func (c *Copy) asidePath(name string) string {
	return filepath.Join(c.Dir, asideName, strings.ReplaceAll(name, "/", "_"))
}

// has reports whether the folder has an object. It brings back one that was set aside.
func (c *Copy) has(vault ident.CID, o layout.Object) bool {
	name := o.Name(vault)
	if _, err := os.Lstat(c.path(name)); err == nil {
		return true
	}
	_, err := os.Lstat(c.asidePath(name))
	return err == nil && rename(c.asidePath(name), c.path(name)) == nil
}

func (c *Copy) setAside(name string) error {
	if _, err := os.Lstat(c.path(name)); err != nil {
		return nil
	}
	return rename(c.path(name), c.asidePath(name))
}

// setAsideOthers is called when the ledger is complete. It also removes what an interrupted run was writing.
func (c *Copy) setAsideOthers() error {
	err := filepath.WalkDir(c.Dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		if atomicfile.IsTemp(e) {
			return linkguard.Remove(path)
		}
		below, _ := filepath.Rel(c.Dir, path) // it is below
		name := filepath.ToSlash(below)
		object := name
		if rest, inTrash := strings.CutPrefix(name, trashFolder); inTrash { // readers look there too
			object = "shards/" + rest
		}
		vault, o, ok := layout.Parse(object)
		if !ok || vault != c.Vault || c.belongs(o) {
			return nil
		}
		return c.setAside(name)
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("tidy the download: %w", err)
	}
	return nil
}

// belongs reports whether an object is a part of the vault as the listing has it.
func (c *Copy) belongs(o layout.Object) bool {
	if o.Kind == layout.Shard {
		return c.segments[o.ID] != nil
	}
	return c.of(c.Vault).lists(o.Original())
}

func rename(from, to string) error {
	if err := linkguard.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return linkguard.Rename(from, to)
}

// write gives a file its name only when it is whole and durable, so a later run need not verify a shard again.
func write(path string, content []byte) error {
	if err := linkguard.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteFile(path, content, 0o600)
}
