package disks

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/syncmap"
	"holdfast/store/disk"
)

// ErrNoVolume says that no given folder holds anything of a node.
var ErrNoVolume = errors.New("no backups were found there")

const (
	// searchDepth is how many folders below a given one a volume may be.
	searchDepth = 32

	maxMarker = 4 << 10

	ledgerName = "ledger"
	votesName  = "member.db"
	orphanage  = "lost+found"
)

// Config says where the disks are.
type Config struct {
	From []string // nodes' folders, volumes, or folders that contain them
	Map  *Map     // nil: damage is remembered for this run only
	Warn func(format string, args ...any)
	// Terms chooses the wording of the warnings. It may be nil.
	Terms prose.Terms
	// Failing is told of a volume at its first read error; it may be nil.
	Failing func(dir string)
	// Open opens a regular file for reading; nil is the system's.
	Open func(path string) (File, error)
	// Fetch, if set, is called before the files of a segment are looked for, and may put them on a volume.
	// Several goroutines call it at once.
	Fetch func(segment ident.CID)
	// Distant, if set, has parts of the segments that Fetch would bring whole.
	Distant Distant
}

// Distant reads ranges of the data rows of segments that are on no volume yet. It is safe for concurrent use.
type Distant interface {
	// ByRanges reports whether a segment is to be read so.
	ByRanges(segment ident.CID) bool
	// ReadRange fills dst with the bytes of a row at an offset, and reports whether the descriptor verifies them.
	ReadRange(segment ident.CID, d erasure.Descriptor, row int, off int64, dst []byte) bool
}

// Set is the volumes that were found. It is safe for concurrent use.
type Set struct {
	Volumes []*Volume // sorted by path

	cfg      Config
	read     atomic.Int64
	denied   atomic.Bool
	warned   syncmap.Map // of volumes and causes
	unlisted syncmap.Map // the folders that could not be listed whole
	named    named
	packs    syncmap.Map // by folder: see Packs

	unsearched atomic.Pointer[string]

	given    []string            // Config.From as absolute paths
	searched map[string]searched // by path without links
	aliases  aliases
	spared   spared
}

// searched is the result of a search in a folder.
type searched struct {
	depth int
	found bool
}

// Volume is one folder with shards, a ledger, or both.
type Volume struct {
	Dir  string
	Node ident.PublicKey // as its marker claims; zero if that is unreadable

	loose map[segmentKey][]Copy // in quarantine, or known only by their headers
	info  fs.FileInfo
}

type segmentKey struct{ vault, segment ident.CID }

// Find looks for volumes in and below the given folders. A folder without any is reported to Warn.
func Find(ctx context.Context, cfg Config) (*Set, error) {
	if cfg.Map == nil {
		cfg.Map = &Map{}
	}
	if cfg.Open == nil {
		cfg.Open = OpenRegular
	}
	s := &Set{cfg: cfg, named: named{paths: map[string]bool{}}, searched: map[string]searched{}}
	s.aliases.paths = map[inodeIn][]string{}
	for _, dir := range cfg.From {
		if err := s.addFrom(ctx, dir); err != nil {
			return nil, err
		}
	}
	switch {
	case len(s.Volumes) == 0 && s.Denied():
		return nil, fmt.Errorf("%w: %w", ErrNoVolume, fs.ErrPermission)
	case len(s.Volumes) == 0:
		return nil, ErrNoVolume
	}
	slices.SortFunc(s.Volumes, func(a, b *Volume) int { return strings.Compare(a.Dir, b.Dir) })
	return s, nil
}

func (s *Set) addFrom(ctx context.Context, given string) error {
	dir, err := filepath.Abs(given)
	if err != nil {
		return err
	}
	s.given = append(s.given, dir)
	info, err := os.Stat(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w: %w", ErrNoVolume, err)
	case err != nil:
		s.trouble(dir, err)
		s.noteUnsearched(dir, err)
	case !info.IsDir():
		return fmt.Errorf("%w: %s is not a folder", ErrNoVolume, given)
	case !s.search(ctx, dir, 0) && !s.addHeap(ctx, dir):
		s.cfg.Warn("%s holds %s", given, s.cfg.Terms.Of("no volume and no shard file", "no backups"))
	}
	return ctx.Err()
}

// search adds the volumes at or below dir, and reports whether there are any. Of links it follows
// only those directly in a given folder and those named as a node's volume, so that it ends.
func (s *Set) search(ctx context.Context, dir string, depth int) (found bool) {
	if s.tooDeep(dir, depth) || ctx.Err() != nil {
		return false
	}
	if filepath.Base(dir) == orphanage {
		return (depth == 0 || !isLink(dir)) && s.addHeap(ctx, dir)
	}
	// Links back to a folder would multiply the work at every level.
	resolved := resolve(dir, maxLinks)
	if before, ok := s.searched[resolved]; ok && before.depth <= depth {
		return before.found
	}
	s.searched[resolved] = searched{depth: depth}
	defer func() { s.searched[resolved] = searched{depth, found} }()
	volume := s.isVolume(dir)
	if volume {
		s.addVolume(dir)
		s.search(ctx, filepath.Join(dir, orphanage), 1) // also where dir cannot be listed
		found = true
	}
	for e := range s.List(dir) {
		linked := e.Type()&fs.ModeSymlink != 0 && (depth == 0 || e.Name() == "volume")
		if (e.IsDir() || linked) && (!volume || !isPart(dir, e.Name()) && e.Name() != logsName) && s.search(ctx, filepath.Join(dir, e.Name()), depth+1) {
			found = true
		}
	}
	return found
}

func (s *Set) tooDeep(dir string, depth int) bool {
	if depth > searchDepth {
		s.name(dir, "%s is over %d folders deep, and is not searched; if it holds a volume, name it with --from", dir, searchDepth)
	}
	return depth > searchDepth
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode()&fs.ModeSymlink != 0
}

// isPart reports whether a name in a volume is one of the folders that hold its files.
func isPart(dir, name string) bool {
	shards, trash := disk.Raw(dir).Trees()
	return slices.Contains([]string{shards, trash, disk.Raw(dir).Quarantine(), filepath.Join(dir, ledgerName)}, filepath.Join(dir, name))
}

// isVolume does not depend on the marker, which may be lost.
func (s *Set) isVolume(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, disk.MarkerName))
	return err == nil || len(s.vaultsOn(&Volume{Dir: dir})) > 0
}

func (s *Set) addVolume(dir string) {
	v := s.newVolume(dir)
	if v == nil {
		return
	}
	s.Volumes = append(s.Volumes, v)
	if exists(dir + partSuffix) {
		s.cfg.Warn("the copy in %s was not finished, and may lack %s or newer snapshots; give its disk to --copy-to again", dir, s.cfg.Terms.Of("shards", "data"))
	}
	if p, err := s.ReadFile(filepath.Join(dir, disk.MarkerName), maxMarker); err == nil {
		m, _ := disk.ParseMarker(p) // a damaged marker names no node
		v.Node = m.Node
	}
	quarantine := disk.Raw(dir).Quarantine()
	for e := range s.List(quarantine) {
		if k, ok := disk.ParseQuarantined(e.Name()); ok {
			v.addLoose(Copy{Key: k, Path: filepath.Join(quarantine, e.Name()), Quarantined: true})
		}
	}
}

// newVolume returns nil for a folder that is in the set already, under any name.
func (s *Set) newVolume(dir string) *Volume {
	info, err := os.Stat(dir)
	if err != nil || slices.ContainsFunc(s.Volumes, func(v *Volume) bool { return os.SameFile(v.info, info) }) {
		return nil
	}
	return &Volume{Dir: dir, info: info, loose: map[segmentKey][]Copy{}}
}

func (v *Volume) addLoose(c Copy) {
	k := segmentKey{c.Key.Vault, c.Key.Segment}
	v.loose[k] = append(v.loose[k], c)
}

// addHeap adds a folder of shard files that have lost their names, as a file system check leaves
// them, and the volumes in it. It reports whether it has any of these.
func (s *Set) addHeap(ctx context.Context, dir string) bool {
	f, err := openFolder(dir)
	if err != nil { // no warning: lost+found is closed to all but root, and usually empty
		return false
	}
	f.Close()
	v := s.newVolume(dir)
	if v == nil {
		return true
	}
	before := len(s.Volumes)
	s.sniff(ctx, v, dir, 0)
	if len(v.loose) > 0 {
		s.Volumes = append(s.Volumes, v)
	}
	return len(s.Volumes) > before
}

func (s *Set) sniff(ctx context.Context, v *Volume, dir string, depth int) {
	volume := depth > 0 && s.isVolume(dir)
	if volume {
		s.addVolume(dir)
	}
	for e := range s.List(dir) {
		path := filepath.Join(dir, e.Name())
		if e.Name() == votesName || e.IsDir() && e.Name() == "charter" {
			s.name(path, "%s is part of a ledger outside its volume, and is not read; it may name newer snapshots: copy it to NEW/ledger/ (a vault's folder under the vault's name in shards/), and add --from NEW", path)
		}
		switch {
		case ctx.Err() != nil:
			return
		case volume && e.IsDir() && isPart(dir, e.Name()):
		case e.IsDir() && !s.tooDeep(path, depth+1):
			s.sniff(ctx, v, path, depth+1)
		case e.Type().IsRegular():
			if k, err := disk.ParseKey(s.head(path)); err == nil {
				v.addLoose(Copy{Key: k, Path: path})
			}
		}
	}
}

// Ledger returns the folder of a vault's ledger files, which only members have.
func (v *Volume) Ledger(vault ident.CID) string { return filepath.Join(v.Dir, ledgerName, vault.Hex()) }

// Book returns the path of the database in which a holder has the first charters of its vaults.
func (v *Volume) Book() string { return filepath.Join(v.Dir, "book.db") }

// Votes returns the path of the database in which a member has its newest entries.
func (v *Volume) Votes() string { return filepath.Join(v.Dir, ledgerName, votesName) }

// BytesRead counts what was read from the volumes so far.
func (s *Set) BytesRead() int64 { return s.read.Load() }
