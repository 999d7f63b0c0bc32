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
	"strings"
	"unicode/utf8"

	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/store/disk"
	"holdfast/store/seats"
)

// ErrSeat refuses a node that belongs to a store, which knows where its seats are.
var ErrSeat = errors.New("this node is a seat of a store")

// ErrUncopyable says that the old folder has an entry that a move cannot take along.
var ErrUncopyable = errors.New("a file of the node cannot be copied")

// source is the folder that a node leaves.
type source struct {
	dir   string
	user  *nodeUser
	keys  string // the name that the folder of keys has now
	cert  ledger.NodeCertificate
	paths map[string]string // of the folder and of each volume
}

// readSource refuses a node that lacks one of its volumes, since the new machine would lack it too.
func readSource(dir string) (s source, err error) {
	config, err := nodeconfig.ReadConfig(dir)
	if err != nil {
		return s, err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return s, err
	}
	if exists(filepath.Dir(dir), seats.FileName) {
		return s, fmt.Errorf("%w: %s", ErrSeat, dir)
	}
	s = source{dir: dir, keys: identity.KeysName, paths: map[string]string{inFolder: dir}}
	if identity.IsSealed(dir) {
		s.keys = identity.SealedKeysName
	}
	if s.user, err = userOf(dir); err != nil {
		return s, err
	}
	if s.cert, _, err = identity.ReadCertificate(dir); err != nil {
		return s, err
	}
	for _, v := range config.AllVolumes() {
		if v.Name == nodeconfig.MainVolume {
			v.Path = filepath.Join(dir, nodeconfig.VolumeName)
		}
		if m, err := disk.ReadMarker(v.Path); err != nil || m.Node != s.cert.Node {
			return s, fmt.Errorf("%w: %s is not at %s", nodeconfig.ErrVolumeAway, v.Name, v.Path)
		}
		s.paths[v.Name] = v.Path
	}
	return s, nil
}

func (s source) pathOf(e entry) string {
	if e.isKey() {
		return filepath.Join(s.dir, e.renamed(s.keys))
	}
	return filepath.Join(s.paths[e.Volume], filepath.FromSlash(e.Name))
}

// A scope is what a list has. The node may run meanwhile, unless it has both the shards and the rest.
type scope struct{ shards, rest, digests bool }

func (s scope) isWhole() bool { return s.shards && s.rest }

// list puts a folder before its entries. It opens all but the shards, so that it fails where their copy would.
func (s source) list(ctx context.Context, of scope) ([]entry, error) {
	l := lister{source: s, scope: of}
	if err := l.addAll(ctx); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUncopyable, err)
	}
	return l.entries, nil
}

type lister struct {
	source
	scope
	volumes []fs.FileInfo
	entries []entry
}

func (l *lister) addAll(ctx context.Context) error {
	for _, path := range l.paths {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		l.volumes = append(l.volumes, info)
	}
	for _, volume := range slices.Sorted(maps.Keys(l.paths)) {
		if err := l.addBelow(ctx, entry{Volume: volume}); err != nil {
			return err
		}
	}
	if !l.rest {
		return nil
	}
	return l.add(ctx, entry{Name: identity.KeysName})
}

func (l *lister) addBelow(ctx context.Context, folder entry) error {
	found, err := readFolder(l.user.open, l.pathOf(folder))
	if err != nil {
		return err
	}
	slices.SortFunc(found, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	for _, f := range found {
		e := entry{Volume: folder.Volume, Name: path.Join(folder.Name, f.Name())}
		if !l.wants(e) {
			continue
		}
		if err := l.add(ctx, e); err != nil && !l.isDeleted(err) {
			return err
		}
	}
	return ctx.Err()
}

func (l *lister) wants(e entry) bool {
	switch {
	case e.stays(), e.key() == key{inFolder, identity.KeysName}:
		return false
	case e.isBulk():
		return l.shards
	}
	return l.rest
}

// isDeleted reports whether an error is about what a running node has just deleted.
func (l *lister) isDeleted(err error) bool {
	return !l.isWhole() && errors.Is(err, fs.ErrNotExist)
}

// add follows links, since the new machine does not have what they lead to.
func (l *lister) add(ctx context.Context, e entry) error {
	info, err := os.Stat(l.pathOf(e))
	switch {
	case errors.Is(err, fs.ErrNotExist) && isLink(l.pathOf(e)):
		return fmt.Errorf("the link %s leads nowhere", l.pathOf(e))
	case err != nil:
		return err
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
	if e.Digest, err = l.read(ctx, e); err == nil {
		l.entries = append(l.entries, e)
	}
	return err
}

// read returns the digest of a file, if it needs one.
func (l *lister) read(ctx context.Context, e entry) ([]byte, error) {
	switch {
	case e.isBulk():
		return nil, nil
	case l.digests:
		return digestOf(ctx, l.user.open, l.pathOf(e))
	}
	f, err := l.user.open(l.pathOf(e))
	if err != nil {
		return nil, err
	}
	return nil, f.Close()
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode()&fs.ModeSymlink != 0
}
