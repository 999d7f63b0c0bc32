package restorer

import (
	"encoding/hex"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/zeebo/blake3"
	"golang.org/x/text/unicode/norm"

	"holdfast/internal/lazy"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/store/backupdir"
)

// Disks differ in which names they hold, and in which names they take for one: README and
// readme, an é of one character and of two. A thing never replaces what the same restore has
// put in place for another name of the snapshot; it gets a name of its own, the same one in
// every run. See otherName.

// spot is where a node goes in its directory of the target.
type spot struct {
	name  string // in the target; nearly always the node's own
	found bool   // something is there, from before the restore
	why   error  // ErrClash or ErrName, if the name is not the node's own
}

// listing is what was in a directory of the target before the restore wrote there, and which
// of it has been claimed by a node of the snapshot.
type listing struct {
	names   []string // sorted
	claimed []bool
	folded  map[string]int  // by foldName; made when it is needed
	aliases map[string]bool // by foldName: names that the disk has found and does not list so
}

// list reads a directory that was there before.
func (d *place) list() error {
	names, err := d.folder.Names()
	if err != nil {
		return onTarget(err)
	}
	d.before = &listing{names: names, claimed: make([]bool, len(names))}
	if d.backups.kind == 0 {
		d.backups.kind = backupdir.OfListed(d.folder.Path(), names)
	}
	d.dropTemps()
	return nil
}

// has reports whether there is an entry of that name, in any spelling.
func (l *listing) has(name string) bool {
	_, ok := l.findFolded(name)
	return ok
}

// claim takes the entry of exactly that name, if there is one.
func (l *listing) claim(name string) (there, free bool) {
	i, exact := slices.BinarySearch(l.names, name)
	return exact, exact && l.take(i)
}

// claimFolded takes the entry that a disk finds under another spelling of its name.
func (l *listing) claimFolded(name string) bool {
	i, ok := l.findFolded(name)
	if !ok || !l.take(i) {
		return false
	}
	l.alias(name)
	return true
}

// alias notes that a node's place is listed under another spelling. Only the disk knows under
// which, so none of them is surplus.
func (l *listing) alias(name string) {
	if l.aliases == nil {
		l.aliases = map[string]bool{}
	}
	l.aliases[foldName(name)] = true
}

// unclaimed reports whether an entry is the place of no node.
func (l *listing) unclaimed(i int) bool { return !l.claimed[i] && !l.aliases[foldName(l.names[i])] }

func (l *listing) findFolded(name string) (int, bool) {
	if l.folded == nil {
		l.folded = make(map[string]int, len(l.names))
		for i, n := range l.names {
			l.folded[foldName(n)] = i
		}
	}
	i, ok := l.folded[foldName(name)]
	return i, ok
}

func (l *listing) take(i int) bool {
	free := !l.claimed[i]
	l.claimed[i] = true
	return free
}

// foldName is the same for names that some disk takes for one.
func foldName(name string) string {
	return strings.TrimRight(strings.ToLower(norm.NFC.String(name)), ". ")
}

// locate finds the place of a node. Only the walk calls it, once for each node: the first of
// several names that the disk takes for one gets it.
func (d *place) locate(name string) (spot, fs.FileInfo, error) {
	if why := d.refuses(name); why != nil {
		return d.elsewhere(name, why)
	}
	if !d.reserve(name, name) {
		return d.elsewhere(name, snapshot.ErrClash)
	}
	there, free := d.before.claim(name)
	info, err := d.folder.Lstat(name)
	switch {
	case err == nil && (free || !there && (d.before.claimFolded(name) || d.appeared(name))):
		return spot{name: name, found: true}, info, nil
	case err == nil:
		return d.elsewhere(name, snapshot.ErrClash)
	case os.IsNotExist(err) && (len(d.before.names) == 0 || !d.before.has(otherName(name))):
		return spot{name: name}, nil, nil
	}
	s, info, failed := d.elsewhere(name, snapshot.ErrName) // an earlier run has found that out, or lstat just now
	if failed != nil {
		err = onTarget(err)
	} else {
		err = nil
	}
	return s, info, err
}

// refuses says why a name cannot be had, as far as that is known beforehand.
func (d *place) refuses(name string) error {
	if err := localName(name); err != nil {
		return err
	}
	if !d.disk.keepsDots(name) {
		return snapshot.ErrName
	}
	if d.disk.folds() {
		key := foldName(name)
		if d.given[key] || !d.shared.claimName(d.at, name) {
			return snapshot.ErrClash
		}
		if d.given == nil {
			d.given = map[string]bool{}
		}
		d.given[key] = true
	}
	return nil
}

// elsewhere is the place of a node that cannot have its own name.
func (d *place) elsewhere(name string, why error) (spot, fs.FileInfo, error) {
	s := spot{name: otherName(name), why: why}
	if !d.reserve(s.name, name) {
		return spot{}, nil, snapshot.ErrClash
	}
	there, _ := d.before.claim(s.name)
	info, err := d.folder.Lstat(s.name)
	if err != nil && !os.IsNotExist(err) {
		return spot{}, nil, onTarget(err)
	}
	if s.found = err == nil; s.found && !there {
		d.before.alias(s.name)
	}
	return s, info, nil
}

// otherLike matches what otherName returns, in any case.
var otherLike = lazy.Regexp(`~[0-9a-fA-F]{6}`)

// reserve reports whether the node called own may have a name in the target. A snapshot may hold
// the very name that another node is given, also of another snapshot: the first to ask gets it.
func (d *place) reserve(name, own string) bool {
	if !strings.Contains(name, "~") || !otherLike().MatchString(name) {
		return true
	}
	if d.disk.folds() {
		name = foldName(name)
	}
	reserved := &d.reserved
	if d.shared != nil {
		reserved, name = &d.shared.reserved, d.at+"/"+name
	}
	first, _ := reserved.LoadOrStore(name, own)
	return first == own
}

// appeared reports whether another program has made a thing of exactly that name since the
// restore began with its directory. What the restore itself has put in place under another
// spelling does not count.
func (d *place) appeared(name string) bool {
	if strings.ContainsFunc(name, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return false // a disk may spell it anew
	}
	f, err := reopened(d.folder)
	if err != nil {
		return false
	}
	defer f.Close()
	names, err := f.Readdirnames(-1)
	return err == nil && slices.Contains(names, name)
}

// reopened is the same directory, to be listed from its beginning.
func reopened(f *filesys.Folder) (*os.File, error) { return f.Root().Open(".") }

// The longest that is kept of a name and of its ending where a disk needs another one.
const (
	maxOtherBase = 90
	maxOtherExt  = 12
)

// otherName is the name that a node gets where it cannot have its own: one that any disk
// holds, with six digits that stand for the own name, and with its ending.
func otherName(name string) string {
	sum := blake3.Sum256([]byte(name))
	ext := filepath.Ext(name)
	if len(ext) > maxOtherExt || len(ext) == len(name) || plainName(ext) != ext {
		ext = ""
	}
	base := plainName(strings.TrimSuffix(name, ext))
	for len(base) > maxOtherBase {
		_, n := utf8.DecodeLastRuneInString(base)
		base = base[:len(base)-n]
	}
	return base + "~" + hex.EncodeToString(sum[:3]) + ext
}

// plainName replaces what some disk refuses in a name.
func plainName(name string) string {
	return strings.TrimRight(strings.Map(func(r rune) rune {
		if r == utf8.RuneError || !unicode.IsPrint(r) || strings.ContainsRune(`"*/:<>?\|`, r) {
			return '_'
		}
		return r
	}, name), ". ")
}

// localName refuses names that this system would take for more than one element, or for
// something that is not a file.
func localName(name string) error {
	if !filepath.IsLocal(name) || filepath.Separator != '/' && strings.ContainsAny(name, `\:`) {
		return snapshot.ErrName
	}
	return nil
}

// Renamed is something that did not get its own name.
type Renamed struct {
	Path string // in the snapshot
	Name string // in the target, in the same directory
	Err  error  // why: ErrClash or ErrName
}

// renamed notes that a thing is in place under another name than its own.
func (r *restoring) renamed(path string, s spot) {
	if s.why == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sum.Renamed++
	if len(r.sum.Renames) < snapshot.MaxFailures {
		r.sum.Renames = append(r.sum.Renames, Renamed{path, s.name, s.why})
	}
}
