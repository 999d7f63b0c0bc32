package loss

import (
	"bytes"
	"cmp"
	"iter"
	"maps"
	"math"
	"slices"
	"strings"
)

// The limits of the folders that are followed. Those nearest to the top come first, and then the oldest.
const (
	mostFolders     = 5000
	mostFolderBytes = 160 << 10
	deepestFolder   = 6
)

// folder is one that holds items.
type folder struct {
	Path  []byte `cbor:"p"` // with its last slash
	Born  int64  `cbor:"b"`
	Least uint32 `cbor:"l"` // the lowest fingerprint below it, by which it is known under another name

	Excused bool `cbor:"e,omitempty" json:",omitempty"` // it may go before the next look, which another process may take

	met, gone    bool
	staysExcused bool // it was excused during this look, so only the next may find it gone
}

func (f folder) depth() uint32 { return uint32(bytes.Count(f.Path, []byte("/"))) }

func (f folder) compare(path string) int { return bytes.Compare(f.Path, []byte(path)) }

// folderLook is the part of a Look that follows folders.
type folderLook struct {
	added   map[string]*folder
	atDepth [deepestFolder]int // counts those
	doubted map[string]*folder
	last    string    // the folder of the last item
	above   []*folder // the followed ones of that path
}

// foldersOf yields the folders above a name, from the top.
func foldersOf(name string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for end, depth := 0, 0; depth < deepestFolder; depth++ {
			next := strings.IndexByte(name[end:], '/')
			if end += next + 1; next < 0 || !yield(name[:end]) {
				return
			}
		}
	}
}

func (t *Tracker) folder(path string) *folder {
	if i, found := slices.BinarySearchFunc(t.Folders, path, folder.compare); found {
		return &t.Folders[i]
	}
	return nil
}

func (l *Look) seeFolders(it Item) {
	fl, content := &l.folders, uint32(it.Content)
	if it.Size == 0 { // it tells no folder from another
		content = math.MaxUint32
	}
	if dir := it.Name[:strings.LastIndexByte(it.Name, '/')+1]; dir != fl.last {
		fl.last, fl.above = dir, fl.above[:0]
		for path := range foldersOf(dir) {
			f := cmp.Or(l.folder(path), fl.added[path])
			if count := &fl.atDepth[len(fl.above)]; f == nil && *count < mostFolders {
				f = &folder{Path: []byte(path), Born: l.now, Least: content}
				fl.added[path] = f
				*count++
			} else if f == nil {
				break
			}
			fl.above = append(fl.above, f)
		}
	}
	for _, f := range fl.above {
		if l.whole && !f.met || content < f.Least {
			f.Least = content
		}
		f.met = l.whole
		f.Born = min(f.Born, l.dateOf(it))
	}
}

func (l *Look) doubtFolders(name string) {
	for path := range foldersOf(name) {
		if f := l.folder(path); f != nil {
			l.folders.doubted[path] = f
		}
	}
}

// CheckFolders asks about the folders of the names that were missed. A whole look does not need it.
func (l *Look) CheckFolders(isEmpty func(path string) (bool, error)) (err error) {
	for path, f := range l.folders.doubted {
		if f.gone, err = isEmpty(path); err != nil {
			return err
		}
	}
	return nil
}

// finishFolders returns the settled folders that have gone, unless an alarm tells of that event.
func (l *Look) finishFolders(alarmed, ofYoungData bool) (news News) {
	var gone []folder
	staying := l.Folders[:0]
	for _, f := range l.Folders {
		if f.met || !l.whole && !f.gone {
			staying = append(staying, folder{Path: f.Path, Born: f.Born, Least: f.Least, Excused: f.staysExcused})
		} else if !f.Excused && !l.isGitsDoing(string(f.Path)) {
			gone = append(gone, f)
		}
	}
	l.Folders = withFolders(staying, maps.Values(l.folders.added))
	before := l.news.Count
	if alarmed {
		l.news = News{}
		gone = slices.DeleteFunc(gone, func(f folder) bool { return !ofYoungData || span(f.Born, l.now) < Old })
	}
	if len(gone) > 0 {
		l.noteGone(gone)
	}
	if !l.Live || alarmed || l.news.Count == before || span(l.news.Since, l.now) > runPause {
		news, l.news = l.news, News{}
	}
	return news
}

func (l *Look) noteGone(gone []folder) {
	renamed, rotated := map[uint32]bool{}, map[string]bool{}
	shared := map[[2]uint32]bool{} // by settled neighbours, as a default logo is
	for _, f := range l.Folders {
		if f.Born <= l.bornBy {
			shared[[2]uint32{f.depth(), f.Least}] = true
		} else if !l.Strict {
			renamed[f.Least] = true
			rotated[undated(string(f.Path))] = true
		}
	}
	parent := ""
	for _, f := range gone {
		path, age := string(f.Path), span(f.Born, l.now)
		if parent != "" && strings.HasPrefix(path, parent) {
			continue
		}
		parent = path
		isRoutine := age < l.Lessons.routineIn(homeOf(path)) || age < Old && rotated[undated(path)] || age < Settled && l.hasRotatedIn(path)
		isRenamed := renamed[f.Least] && !shared[[2]uint32{f.depth(), f.Least}]
		if f.Born <= l.bornBy && !isRoutine && !isRenamed {
			l.news.add(path, l.Mark)
		}
	}
}

func (l *Look) hasRotatedIn(path string) bool {
	_, area := seriesOf(Item{Name: path})
	return slices.ContainsFunc(l.members, func(m *member) bool { return m.State == routine && m.Gone == l.now && m.Area == area })
}

// withFolders adds folders within the limits, and keeps the order of their paths.
func withFolders(all []folder, added iter.Seq[*folder]) []folder {
	known := len(all)
	for f := range added {
		all = append(all, folder{Path: f.Path, Born: f.Born, Least: f.Least, Excused: f.staysExcused})
	}
	if len(all) == known {
		return all
	}
	slices.SortFunc(all, func(a, b folder) int { return cmp.Or(cmp.Compare(a.depth(), b.depth()), cmp.Compare(a.Born, b.Born)) })
	size := 0
	all = slices.DeleteFunc(all[:min(len(all), mostFolders)], func(f folder) bool {
		size += len(f.Path)
		return size > mostFolderBytes
	})
	slices.SortFunc(all, func(a, b folder) int { return bytes.Compare(a.Path, b.Path) })
	return all
}
