package drill

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/local"
)

// scratchPrefix begins the name of a drill's folder. No folder of another name is ever removed.
const scratchPrefix = "holdfast-drill-"

// workspace is what a drill writes: an empty cache, and a folder for the restored files. Both are
// removed when it ends, or by the next drill if it is killed.
type workspace struct {
	dir    string // the cache
	note   string // file with the paths of the folders that are yet to be removed, separated by NUL
	unlock func()
}

func (d Drill) openWorkspace(ctx context.Context) (*workspace, error) {
	name := "drill-" + cmp.Or(d.Profile.Name, "-")
	base := filepath.Join(d.Home.Dir, "drills", name)
	w := &workspace{dir: filepath.Join(d.Home.Cache, name), note: base + ".scratch"}
	err := linkguard.MkdirAll(filepath.Dir(base), 0o700)
	if err == nil {
		w.unlock, err = local.LockFile(ctx, base+".lock", d.Profile.Name, d.Options)
	}
	if err != nil {
		return nil, err
	}
	d.warnOf(w.removeScratch())
	if err := cmp.Or(linkguard.RemoveAll(w.dir), linkguard.MkdirAll(w.dir, 0o700)); err != nil {
		w.unlock()
		return nil, fmt.Errorf("make an empty cache: %w", err)
	}
	return w, nil
}

// makeScratch makes a new folder in parent that only this user can enter.
func (w *workspace) makeScratch(parent string) (string, error) {
	dir, err := filepath.Abs(filepath.Join(parent, scratchPrefix+strings.ToLower(rand.Text()[:12])))
	if err == nil {
		err = linkguard.MkdirAll(parent, 0o700)
	}
	if err == nil {
		err = w.writeNote(append(w.noted(), dir))
	}
	if err == nil {
		err = linkguard.Mkdir(dir, 0o700)
	}
	return dir, err
}

func (w *workspace) close() error {
	defer w.unlock()
	return errors.Join(w.removeScratch(), linkguard.RemoveAll(w.dir))
}

func (w *workspace) noted() []string {
	note, _ := local.ReadLimited(w.note, 1<<20) // without one no folder was made
	return slices.DeleteFunc(strings.Split(string(note), "\x00"), func(dir string) bool {
		return !strings.HasPrefix(filepath.Base(dir), scratchPrefix)
	})
}

func (w *workspace) writeNote(dirs []string) error {
	return atomicfile.WriteFile(w.note, []byte(strings.Join(dirs, "\x00")), 0o600)
}

// removeScratch removes the noted folders. One that stays is tried again by every later drill.
func (w *workspace) removeScratch() (failed error) {
	dirs := w.noted()
	if len(dirs) == 0 {
		return nil
	}
	dirs = slices.DeleteFunc(dirs, func(dir string) bool {
		err := removeTree(dir)
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("restored files are left in %s: %w", dir, err))
		}
		return err == nil
	})
	if failed != nil {
		return errors.Join(failed, w.writeNote(dirs))
	}
	return linkguard.Remove(w.note)
}

// removeTree is os.RemoveAll for a tree with folders that their owner cannot write or enter. It
// follows no link out of the tree, and removes nothing while something is mounted in it.
func removeTree(dir string) error {
	if mount := mountIn(dir); mount != "" {
		return fmt.Errorf("%s is still mounted; unmount it and remove the folder", mount)
	}
	if linkguard.RemoveAll(dir) == nil {
		return nil
	}
	if info, err := os.Lstat(dir); err != nil || !info.IsDir() {
		return linkguard.RemoveAll(dir)
	}
	root, err := linkguard.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	openUp(root, ".")
	return linkguard.RemoveAll(dir)
}

// openUp gives the owner all rights on a folder and those in it. What fails shows when they are removed.
func openUp(root *os.Root, dir string) {
	root.Chmod(dir, 0o700)
	f, err := root.Open(dir)
	if err != nil {
		return
	}
	entries, _ := f.ReadDir(-1)
	f.Close()
	for _, e := range entries {
		if e.Type() == fs.ModeDir {
			openUp(root, filepath.Join(dir, e.Name()))
		}
	}
}
