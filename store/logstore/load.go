package logstore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/store"
	"holdfast/store/logs"
)

// Open reads the names in the folder, which need not exist, and clears away what a crash has left half done.
// It fails if a folder cannot be read: the node would otherwise deny logs and fences that it has.
func Open(c Config) (*Store, error) {
	s := &Store{config: c, limits: defaultLimits(), vaults: map[ident.CID]*vault{}, stubs: map[store.Key]int{}, heard: map[laneID]time.Time{}}
	s.opened = s.stopwatch()
	folders, err := os.ReadDir(c.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	for _, f := range folders {
		if digest, ok := parseHex(f.Name()); ok && err == nil {
			err = s.loadVault(ident.NewCID(ident.DagCBOR, digest))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("open logs: %w", err)
	}
	return s, nil
}

func (s *Store) loadVault(id ident.CID) error {
	names, err := os.ReadDir(filepath.Join(s.config.Dir, id.Hex()))
	var generation uint64
	for _, f := range names {
		generation = max(generation, parseNumber(orderPrefix, f.Name()))
		if key, ok := parseHex(f.Name()); ok && f.Name() != logs.GuardName && err == nil {
			err = s.addLane(laneID{id, key}).load()
		}
	}
	if v := s.vaults[id]; v != nil {
		v.generation = generation
	}
	return err
}

// remains are the files of one log.
type remains struct {
	data     entry    // of size 0 if the log's own file is gone
	files    []string // that have or had its bytes
	closings []entry  // see parseClosing
}

func (l *lane) load() error {
	files, err := os.ReadDir(l.dir)
	if err != nil {
		return err
	}
	found := map[logs.Name]remains{}
	for _, f := range files {
		if err := l.loadFile(f, found); err != nil {
			return err
		}
	}
	for _, n := range slices.SortedFunc(maps.Keys(found), logs.Name.Compare) {
		e, err := l.rebuild(n, found[n])
		if err != nil {
			return err
		}
		l.set(&entry{name: n}, e)
	}
	return nil
}

func (l *lane) loadFile(f fs.DirEntry, found map[logs.Name]remains) error {
	name := f.Name()
	if n, layout, ok := logs.ParseFileName(l.id.key, name); ok {
		info, err := f.Info()
		if err != nil {
			return err
		}
		r := found[n]
		r.files = append(r.files, name)
		// A crash can leave two files of one log. One is empty, or it was being copied without its gap.
		if size := layout.Size(info.Size()); size > r.data.size {
			r.data.layout, r.data.size, r.data.written = layout, size, info.ModTime().UnixMilli()
		}
		found[n] = r
	} else if e, ok := parseClosing(l.id.key, name); ok {
		r := found[e.name]
		r.closings = append(r.closings, e)
		found[e.name] = r
	} else if n, giver, ok := parseGiver(l.id.key, name); ok {
		r := found[n]
		r.data.giver = giver
		found[n] = r
	} else if n, ok := parseShed(l.id.key, name); ok {
		r := found[n]
		r.data.shed = true
		found[n] = r
	} else if strings.HasPrefix(name, tempPrefix) {
		return l.remove(name)
	}
	l.fenced = max(l.fenced, parseNumber(fencePrefix, name))
	l.abandoned = max(l.abandoned, parseNumber(abandonedPrefix, name))
	return nil
}

// rebuild decides what a log's files mean. While its own file is there it is not covered, whatever a marker says.
func (l *lane) rebuild(n logs.Name, r remains) (e entry, err error) {
	e = r.data
	e.name = n
	slices.SortFunc(r.closings, func(a, b entry) int { return cmp.Compare(a.closings[0].serial, b.closings[0].serial) })
	first := 0
	for i, one := range r.closings {
		if r.data.size == 0 && one.closings[0].covers {
			first, e.size = i, one.size
		}
	}
	covered := r.data.size == 0 && e.size > 0
	if e.shed = e.shed && e.size == 0 && len(r.closings) > 0; e.shed {
		e.size = r.closings[0].size
	} else if r.data.shed {
		err = l.remove(shedName(n))
	}
	for i, one := range r.closings {
		c, name := one.closings[0], closingName(&one, one.closings[0])
		if i < first || one.size != e.size {
			err = errors.Join(err, l.remove(name))
			continue
		}
		if len(e.closings) == 0 {
			e.written = one.written
		}
		c.covers = covered && i == first
		e.closings = append(e.closings, c)
		if right := closingName(&e, c); right != name {
			err = errors.Join(err, linkguard.Rename(l.path(name), l.path(right)))
		}
	}
	if r.data.size == 0 && (e.size == 0 || !e.giver.IsZero()) {
		err = errors.Join(err, l.remove(giverName(n, e.giver)))
	}
	return e, errors.Join(err, l.removeSurplus(n, r))
}

// removeSurplus removes a log's files other than the one that has its bytes. That one's name is made durable first.
func (l *lane) removeSurplus(n logs.Name, r remains) error {
	if len(r.files) > 1 {
		if err := l.root(); err != nil {
			return err
		}
	}
	var err error
	for _, name := range r.files {
		if r.data.size == 0 || name != r.data.layout.FileName(n) {
			err = errors.Join(err, l.remove(name))
		}
	}
	return err
}
