package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/app/backup"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
	"holdfast/internal/system/subpath"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/store/seats"
	"holdfast/vault/local"
)

// ErrBackedUp refuses a place for the kit: any reader of a snapshot would then own the vault.
var ErrBackedUp = errors.New("the kit must not lie in a folder that is backed up")

// Sources are the paths that a job backs up, and the folders in them that it leaves out. All are absolute.
type Sources struct{ Paths, Exclude []string }

// OwnFolders are never backed up: other owners' data, what can be rebuilt, and secret keys.
func OwnFolders(h local.Home) []string {
	own := backup.KeyPlaces(h)
	if h.Cache != "" {
		own = append(own, h.Cache)
	}
	if l, err := seats.Load(h.Dir); err == nil {
		own = append(own, FoldersOfStore(h, l)...)
	}
	for i := range own {
		if whole, err := filepath.Abs(own[i]); err == nil {
			own[i] = whole
		}
	}
	return own
}

// FoldersOfStore returns where a store keeps its data and its keys, but for disks that hang.
func FoldersOfStore(h local.Home, l seats.Layout) []string {
	all := []string{seats.HomeDir(h.Dir)}
	for _, f := range l.Answering() {
		all = append(all, f.Dir())
	}
	return all
}

// SourcesOf checks that each path can be read. Own are holdfast's folders, which are never backed up.
func SourcesOf(paths, own []string) (s Sources, err error) {
	for _, path := range paths {
		if path == "" {
			return s, errors.New("a path is empty (is a shell variable not set?)")
		}
		if path, err = filepath.Abs(path); err != nil {
			return s, err
		}
		if err := checkReadable(path); err != nil {
			return s, err
		}
		if !slices.Contains(s.Paths, path) {
			s.Paths = append(s.Paths, path)
		}
		for _, dir := range own {
			if _, ok := subpath.Within(dir, path); ok {
				return s, fmt.Errorf("%s is not backed up: %s is holdfast's own folder", path, dir)
			}
			if inner, ok := subpath.Within(path, dir); ok && !slices.Contains(s.Exclude, inner) {
				s.Exclude = append(s.Exclude, inner)
			}
		}
	}
	return s, nil
}

// FirstEmpty returns the first path in which a backup would find no content; "" if there is none.
func (s Sources) FirstEmpty() string {
	for _, path := range s.Paths {
		if !s.hasContent(path) {
			return path
		}
	}
	return ""
}

// hasContent reports whether a path is or holds a regular file that is not empty, and not left out.
func (s Sources) hasContent(path string) (found bool) {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	s.walk(ctx, []string{path}, archiver.Options{Progress: func(e snapshot.Event) {
		if e.Type == snapshot.File && e.Action == snapshot.Done && e.Size > 0 {
			found = true
			stop()
		}
	}})
	return found
}

// walk goes through paths as their backup would, and reads no file.
func (s Sources) walk(ctx context.Context, paths []string, o archiver.Options) {
	o.Exclude, _ = snapshot.Excluding(s.Exclude, nil) // the check of the job reports a bad pattern
	dry := archiver.Archiver{Options: o}
	_, _, _, _ = dry.Paths(ctx, paths) // the backup names what cannot be read
}

// Stat is os.Stat for a source, whose mount may not answer.
func Stat(path string) (fs.FileInfo, error) {
	info, err := stall.Call(stall.NewWatch(stall.Limit).Mount(path), func() (fs.FileInfo, error) { return os.Stat(path) })
	if errors.Is(err, stall.ErrNoAnswer) {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return info, err
}

// checkReadable opens no pipe or device.
func checkReadable(path string) error {
	info, err := Stat(path)
	if err != nil {
		return err
	}
	if !info.IsDir() && !info.Mode().IsRegular() {
		return fmt.Errorf("%s is neither a folder nor a file", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if info.IsDir() {
		_, err = f.Readdirnames(1)
	}
	if err == io.EOF {
		return nil
	}
	return err
}

// CheckKit returns ErrBackedUp if a snapshot of the sources would hold a file.
func (s Sources) CheckKit(file string) error {
	for _, path := range s.Paths {
		spelled, ok := subpath.Within(path, file)
		leftOut := func(dir string) bool {
			_, ok := subpath.Within(dir, spelled)
			return ok && filepath.IsAbs(dir)
		}
		if ok && !slices.ContainsFunc(s.Exclude, leftOut) {
			return fmt.Errorf("%w: %s is in %s", ErrBackedUp, file, path)
		}
	}
	return nil
}

// WithoutKitOnOtherDisk leaves out a kit that lies on another file system than the path that holds it, as on a stick below /.
func (s Sources) WithoutKitOnOtherDisk(file string) Sources {
	for _, path := range s.Paths {
		spelled, ok := subpath.Within(path, file)
		isPattern := strings.ContainsAny(spelled, `*?[\`) // it would not match itself
		canBeAdded := ok && !isPattern && !slices.Contains(s.Exclude, spelled)
		if canBeAdded && mounts.MountedAt(subpath.Resolved(file)) != mounts.MountedAt(subpath.Resolved(path)) {
			s.Exclude = append(slices.Clone(s.Exclude), spelled)
		}
	}
	return s
}
