package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/local/statefile"
)

// A create or join saves the profile last. One that was killed leaves a folder without it, whose name is
// free again. A folder with any other file is never touched.

// leftover reports whether a file is one that is written before the profile.
func leftover(e os.DirEntry) bool {
	return atomicfile.IsTemp(e) || e.Type().IsRegular() && statefile.PrecedesProfile(e.Name())
}

// unfinished returns the files in a vault's folder, and whether a killed create or join can have left them all.
func (h Home) unfinished(name string) ([]os.DirEntry, bool) {
	if info, err := os.Lstat(h.VaultDir(name)); err != nil || !info.IsDir() { // a link may lead to an unmounted disk
		return nil, false
	}
	files, err := os.ReadDir(h.VaultDir(name))
	return files, err == nil && !slices.ContainsFunc(files, func(e os.DirEntry) bool { return !leftover(e) })
}

// Taken reports whether a name is that of a vault on this machine.
func (h Home) Taken(name string) bool {
	_, err := os.Stat(h.VaultDir(name))
	_, unfinished := h.unfinished(name)
	return err == nil && !unfinished
}

// Hold is Reserve that clears away what a killed run has left. Until release is called, or the process
// ends, nobody else gets the name.
func (h Home) Hold(ctx context.Context, name string) (release func(), err error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}
	if err := linkguard.MkdirAll(h.vaults(), 0o700); err != nil {
		return nil, fmt.Errorf("make profile folder: %w", err)
	}
	release, err = LockFile(ctx, filepath.Join(h.vaults(), "."+name+".lock"), name, Options{})
	if errors.Is(err, ErrBusy) {
		return nil, fmt.Errorf("%w: %s", ErrExists, name)
	}
	if err != nil { // a disk without locks must not block a recovery
		release = func() {}
	}
	if files, ok := h.unfinished(name); ok { // what stays makes Reserve fail
		for _, e := range files {
			linkguard.Remove(filepath.Join(h.VaultDir(name), e.Name()))
		}
		linkguard.Remove(h.VaultDir(name))
	}
	if err := h.Reserve(name); err != nil {
		release()
		return nil, err
	}
	return release, nil
}
