package archiver

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"holdfast/internal/system/stall"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// What a path that was given can be, besides files and folders.
var (
	errDangling = errors.New("a link whose target does not exist")
	errPipe     = errors.New("a pipe; to store what comes out of it, give it as standard input: --stdin-name NAME < PIPE")
	errDevice   = errors.New("a device; to store what is on it, give it as standard input: --stdin-name NAME < DEVICE")
)

// visitNamed stores a path that was given: what is there, whatever the path leads
// through. A link is followed, and what it leads to gets its name, unless that is in the
// backup as well: then it stays a link. What has no content to store is listed.
func (r *archiving) visitNamed(ctx context.Context, v visit, info fs.FileInfo) {
	if info.Mode()&(fs.ModeSymlink|fs.ModeIrregular) != 0 && !r.staysLink(v.src) {
		now, err := r.systems.Stat(v.src.path)
		if err != nil {
			if !errors.Is(err, stall.ErrNoAnswer) {
				err = fmt.Errorf("%w: %w", errDangling, filesys.Cause(err))
			}
			r.refuse(ctx, v, info, err)
			return
		}
		if filesys.ModeOf(now).IsRegular() || now.IsDir() {
			real, err := r.systems.Resolve(v.src.path)
			if err != nil {
				r.refuse(ctx, v, info, err)
				return
			}
			r.noteFollowed(v.src, real)
			v.in, v.name = r.systems.Folder(filepath.Dir(real)), filepath.Base(real)
		}
		info = now
	}
	switch t, _ := snapshot.TypeOf(filesys.ModeOf(info)); {
	case t == snapshot.Fifo && !v.src.inFolder():
		r.refuse(ctx, v, info, errPipe)
	case (t == snapshot.Char || t == snapshot.Block) && !v.src.inFolder():
		r.refuse(ctx, v, info, errDevice)
	default:
		v.way = t == snapshot.Socket
		r.visitAs(ctx, v, info)
	}
}

// refuse lists a given path that has no content to store. The thing itself is stored, as it
// would be in a folder, but does not count as found.
func (r *archiving) refuse(ctx context.Context, v visit, info fs.FileInfo, err error) {
	t, _ := snapshot.TypeOf(filesys.ModeOf(info))
	r.skip(v.path(), t, err)
	if now, err := v.in.Lstat(v.name); err == nil && !now.Mode().IsRegular() && !now.IsDir() {
		v.way = true
		r.visitAs(ctx, v, now)
	}
}

// reportSwallowed lists a given folder whose whole content a pattern for a folder above it has
// excluded. Folders that find has listed are exempt.
func (r *archiving) reportSwallowed(v *visit, path string) {
	if !v.named() || v.src.up == nil || v.src.listed && v.src.up.inListed() {
		return
	}
	if text := r.options.Exclude.EmptiesFromAbove(path); text != "" {
		r.skip(path, snapshot.Dir, fmt.Errorf("named, but all its content is excluded by %q: use /* instead of /** in that pattern, or do not name the folder", text))
	}
}

// staysLink reports whether a given link is stored as one, for what it leads to is in the backup
// anyway.
func (r *archiving) staysLink(s *sources) bool {
	if len(s.children) > 0 {
		return false // paths through it were given, too
	}
	if s.listed && s.up.listed {
		return true // as find lists it
	}
	real, covered := r.covers(s.path)
	if real == "" { // dangling: no failure in a list that find has filtered
		return s.listed && s.up.inListed()
	}
	if info, err := r.systems.Stat(real); err == nil && info.Mode()&(fs.ModeDevice|fs.ModeNamedPipe) != 0 && !s.inFolder() {
		return false // the backup has the node, and not its content
	}
	return covered || s.listed && r.targets.above[real] && r.targets.whole(real)
}

// covers returns what a path leads to, and reports whether that is in the backup anyway.
func (r *archiving) covers(path string) (real string, yes bool) {
	real, err := r.systems.Resolve(path)
	if err != nil {
		return "", false
	}
	top, by := r.targets.nearest(r.given, real)
	if by == nil {
		return real, false
	}
	// Patterns see the path as it was given, with the links on the way to it.
	stored := func(at string) string { return snapshot.SourcePath(filepath.Join(by.live, at[len(top):])) }
	for at := real; at != top; at = filepath.Dir(at) {
		if r.options.Exclude.MatchItself(stored(at)) || !r.reaches(at) {
			return real, false
		}
	}
	return real, !r.options.Exclude.Empties(stored(real))
}

// reaches reports whether a walk of its folder is sure to go on to a path, the patterns of Exclude aside.
func (r *archiving) reaches(path string) bool {
	in, name := r.systems.Folder(filepath.Dir(path)), filepath.Base(path)
	above, errAbove := r.systems.Lstat(in.Path())
	info, err := in.Lstat(name)
	if err != nil || errAbove != nil || info.Mode()&fs.ModeIrregular != 0 { // junctions are not followed
		return false
	}
	if r.mayIgnoreIn(in) {
		return false
	}
	_, tagged := r.tagIn(in)
	v := visit{in: in, name: name, dev: filesys.FillSystem(new(snapshot.Node), above)}
	return !tagged && !in.Ask(name, in.BeginsKernel) && !r.foreign(&v, filesys.FillSystem(new(snapshot.Node), info))
}

// coversAll reports whether what a link leads to is in the backup anyway, and all that was given
// through the link as well: it may lie behind further links, or be left out there.
func (r *archiving) coversAll(s *sources) bool {
	if _, yes := r.covers(s.path); !yes {
		return false
	}
	for _, c := range s.children {
		if !r.coversAll(c) {
			return false
		}
	}
	return true
}

// inFolder reports whether s is one of the things in a given folder that a list names one by one,
// as find does. Pipes and devices among them are stored as in the folder, and one that is
// gone was removed since.
func (s *sources) inFolder() bool { return s.listed && s.up.inGiven() }

// inGiven reports whether s or a folder above it was given.
func (s *sources) inGiven() bool {
	for ; s != nil; s = s.up {
		if s.given {
			return true
		}
	}
	return false
}

// inListed reports whether s or a folder above it comes from a list.
func (s *sources) inListed() bool { return s != nil && (s.listed || s.up.inListed()) }

// realPaths are the given paths without links on the way, and the folders above them. They
// are looked up when the first link asks.
type realPaths struct {
	systems *filesys.FileSystems

	once   sync.Once
	given  map[string]*sources
	above  map[string]bool
	wholes map[string]bool // answers of whole
}

// nearest returns the closest given path at or above a real one: without links, and as it was
// given. The latter is nil if there is none.
func (p *realPaths) nearest(given *sources, real string) (string, *sources) {
	p.once.Do(func() {
		p.given, p.above, p.wholes = map[string]*sources{}, map[string]bool{}, map[string]bool{}
		p.collect(given, false)
	})
	for p.given[real] == nil && real != filepath.Dir(real) {
		real = filepath.Dir(real)
	}
	return real, p.given[real]
}

// whole reports whether all files in a folder were given, one by one.
func (p *realPaths) whole(folder string) bool {
	yes, known := p.wholes[folder]
	if known {
		return yes
	}
	items, err := stall.Call(p.systems.Folder(folder).Mount(), func() ([]fs.DirEntry, error) { return os.ReadDir(folder) })
	yes = err == nil && !slices.ContainsFunc(items, func(item fs.DirEntry) bool {
		path := filepath.Join(folder, item.Name())
		_, given := p.given[path]
		return !given && (item.Type().IsRegular() || item.IsDir() && !p.whole(path))
	})
	p.wholes[folder] = yes
	return yes
}

// collect leaves out what was given through a link in a given folder: whether that is stored
// where it was given depends on the others.
func (p *realPaths) collect(s *sources, inGiven bool) {
	if s.given || inGiven {
		info, err := p.systems.Lstat(s.path)
		isLink := err == nil && info.Mode()&(fs.ModeSymlink|fs.ModeIrregular) != 0
		if isLink && !s.given {
			return
		}
		if err == nil && s.given && !isLink {
			if real, err := p.systems.Resolve(s.path); err == nil {
				p.given[real] = s
				for at := filepath.Dir(real); !p.above[at]; at = filepath.Dir(at) {
					p.above[at] = true
				}
			}
		}
	}
	for _, c := range s.children {
		p.collect(c, inGiven || s.given)
	}
}
