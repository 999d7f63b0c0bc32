package putback

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/linkguard"
)

// ownerRights are what it takes to move a folder, or what is in it.
const ownerRights fs.FileMode = 0o700

// widened are the folders that have all of their owner's rights for a while, each before those in it.
type widened []folderMode

type folderMode struct {
	path string
	mode fs.FileMode
}

// widen opens a folder, and follows no link. If that fails, so does the step that needs it.
func (w *widened) widen(path string) {
	info, err := os.Lstat(path)
	if err != nil || !info.IsDir() {
		return
	}
	isClosed := os.Geteuid() != 0 && info.Mode()&ownerRights != ownerRights
	if isClosed && os.Chmod(path, info.Mode()|ownerRights) == nil {
		*w = append(*w, folderMode{path, info.Mode()})
	}
}

// widenTree opens a folder and all that are in it.
func (w *widened) widenTree(top string) {
	_ = filepath.WalkDir(top, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.IsDir() { // before it is listed
			w.widen(path)
		}
		return nil
	})
}

// narrow gives the folders their modes again. It does so also at the places that those below from have below to.
func (w widened) narrow(from, to string) (err error) {
	for _, f := range slices.Backward(w) {
		places := []string{f.path}
		if Within(f.path, from) {
			places = append(places, to+strings.TrimPrefix(f.path, from))
		}
		for _, path := range places {
			if info, absent := os.Lstat(path); absent != nil || !info.IsDir() {
				continue
			}
			if failed := os.Chmod(path, f.mode); !errors.Is(failed, fs.ErrPermission) { // a mount point may be another user's
				err = errors.Join(err, failed)
			}
		}
	}
	return err
}

// removeTree also removes read-only folders.
func removeTree(top string) error {
	new(widened).widenTree(top)
	return linkguard.RemoveAll(top)
}

// modeOf returns the mode that a folder had before it was widened.
func (w widened) modeOf(path string, now fs.FileInfo) fs.FileMode {
	if i := slices.IndexFunc(w, func(f folderMode) bool { return f.path == path }); i >= 0 {
		return w[i].mode
	}
	return now.Mode()
}
