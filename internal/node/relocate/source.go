package relocate

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"unicode/utf8"

	"holdfast/internal/format/seats"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/settings"
	"holdfast/store/disk"
)

// ErrSeat refuses a node that belongs to a store, which knows where its seats are.
var ErrSeat = errors.New("this node is a seat of a store")

// source is the folder that a node leaves.
type source struct {
	dir   string
	cert  ledger.NodeCertificate
	paths map[string]string // of the folder and of each volume
}

// readSource refuses a node that lacks one of its volumes, since the new machine would lack it too.
func readSource(dir string) (s source, err error) {
	config, err := settings.ReadConfig(dir)
	if err != nil {
		return s, err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return s, err
	}
	if exists(filepath.Dir(dir), seats.FileName) {
		return s, fmt.Errorf("%w: %s", ErrSeat, dir)
	}
	s = source{dir: dir, paths: map[string]string{inFolder: dir}}
	if s.cert, _, err = identity.ReadCertificate(dir); err != nil {
		return s, err
	}
	for _, v := range config.AllVolumes() {
		if v.Name == settings.MainVolume {
			v.Path = filepath.Join(dir, settings.VolumeName)
		}
		if m, err := disk.ReadMarker(v.Path); err != nil || m.Node != s.cert.Node {
			return s, fmt.Errorf("%w: %s is not at %s", settings.ErrVolumeAway, v.Name, v.Path)
		}
		s.paths[v.Name] = v.Path
	}
	return s, nil
}

func (s source) pathOf(e entry) string {
	if e.isKey() {
		return filepath.Join(s.dir, e.renamed(identity.SealedKeysName))
	}
	return filepath.Join(s.paths[e.Volume], filepath.FromSlash(e.Name))
}

// list returns the shards, or with whole everything of a sealed folder. A folder comes before its entries.
func (s source) list(ctx context.Context, whole bool) ([]entry, error) {
	l := lister{source: s, whole: whole}
	for _, path := range s.paths {
		info, err := os.Stat(path)
		if err != nil {
			return nil, err
		}
		l.volumes = append(l.volumes, info)
	}
	for _, volume := range slices.Sorted(maps.Keys(s.paths)) {
		if err := l.addBelow(ctx, entry{Volume: volume}); err != nil {
			return nil, err
		}
	}
	if whole {
		if err := l.add(ctx, entry{Name: identity.KeysName}); err != nil {
			return nil, err
		}
	}
	return l.entries, nil
}

type lister struct {
	source
	whole   bool
	volumes []fs.FileInfo
	entries []entry
}

func (l *lister) addBelow(ctx context.Context, folder entry) error {
	found, err := os.ReadDir(l.pathOf(folder))
	if err != nil {
		return l.unlessGone(err)
	}
	for _, f := range found {
		e := entry{Volume: folder.Volume, Name: path.Join(folder.Name, f.Name())}
		isWanted := l.whole || e.isBulk()
		if !isWanted || e.stays() || e.key() == (key{inFolder, identity.KeysName}) {
			continue
		}
		if err := l.add(ctx, e); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// add follows links, since the new machine does not have what they lead to.
func (l *lister) add(ctx context.Context, e entry) error {
	info, err := os.Stat(l.pathOf(e))
	switch {
	case err != nil:
		return l.unlessGone(err)
	case !utf8.ValidString(e.Name):
		return fmt.Errorf("the name %q is not UTF-8", l.pathOf(e))
	case slices.ContainsFunc(l.volumes, func(v fs.FileInfo) bool { return os.SameFile(v, info) }):
		return nil // it is listed under its own name
	case info.IsDir():
		e.Dir = true
		l.entries = append(l.entries, e)
		return l.addBelow(ctx, e)
	case !info.Mode().IsRegular():
		return nil
	}
	e.Size, e.Time, e.Exec = info.Size(), info.ModTime().UnixNano(), info.Mode()&0o100 != 0
	if !e.isBulk() {
		e.Digest, err = digestOf(ctx, os.Open, l.pathOf(e))
	}
	l.entries = append(l.entries, e)
	return err
}

// unlessGone passes over what a running node has just deleted.
func (l *lister) unlessGone(err error) error {
	if !l.whole && errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
