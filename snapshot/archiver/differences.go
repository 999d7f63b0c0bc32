package archiver

import (
	"crypto/sha256"
	"slices"
	"strings"

	"holdfast/snapshot"
	"holdfast/snapshot/fileset"
)

// This file finds where the readings of two passes differ. It enters only the folders that do, or that are not at rest.

// folderPair is one folder in both readings.
type folderPair struct {
	path           string
	entry          *entryPair // in the folder above; nil for the root
	earlier, later *logCursor // nil if that reading has no such folder
	differences    []*entryPair

	isLost    bool // it has gone, and the later reading only repeats the earlier
	kind      fileset.Kind
	fallsBack bool // it keeps the earlier reading
	isEdited  bool // the result differs from the later reading, here or below
}

// entryPair is a name that two readings do not agree on.
type entryPair struct {
	in             *folderPair
	name           string
	earlier, later version
	sub            *folderPair // nil unless the name is a folder in one reading
	result         reading

	isLost    bool // see folderPair.isLost
	isJournal bool // it goes with its database
}

// version is what one reading has under a name.
type version struct {
	exists   bool
	isFolder bool
	hasInode bool // the file system keeps its number
	number   loggedNumber
	mtime    snapshot.Time
	size     int64
	content  contentSum
}

// contentSum is the same for files with the same data. It is zero for all that has no data.
type contentSum [sha256.Size]byte

func contentSumOf(n *snapshot.Node) contentSum {
	if n.Type != snapshot.File || n.Size == 0 {
		return contentSum{}
	}
	return sha256.Sum256(slices.Concat(n.Content, n.List))
}

// fileKey tells files apart. It has the mtime only where numbers may repeat, as on some shares.
type fileKey struct {
	number loggedNumber
	mtime  snapshot.Time
}

func (v version) key() fileKey {
	if v.hasInode {
		return fileKey{number: v.number}
	}
	return fileKey{v.number, v.mtime}
}

// reading says what the snapshot gets under a name.
type reading uint8

const (
	laterReading reading = iota
	earlierReading
	noReading
)

// eachName goes through the names of both readings in order. A node is nil where a reading lacks the name.
// Otherwise its cursor has come to it.
func (f *folderPair) eachName(do func(name string, earlier, later *snapshot.Node)) {
	f.earlier, f.later = f.earlier.fromStart(), f.later.fromStart()
	earlier, later := f.earlier.next(), f.later.next()
	for earlier != nil || later != nil {
		switch order := compareNames(earlier, later); {
		case order < 0:
			do(string(earlier.Name), earlier, nil)
			earlier = f.earlier.next()
		case order > 0:
			do(string(later.Name), nil, later)
			later = f.later.next()
		default:
			do(string(later.Name), earlier, later)
			earlier, later = f.earlier.next(), f.later.next()
		}
	}
	f.earlier, f.later = f.earlier.fromStart(), f.later.fromStart() // so that they hold no part
}

// compareNames sorts nil last.
func compareNames(a, b *snapshot.Node) int {
	switch {
	case a == nil:
		return 1
	case b == nil:
		return -1
	}
	return slices.Compare(a.Name, b.Name)
}

func versionOf(c *logCursor, n *snapshot.Node) version {
	if n == nil {
		return version{}
	}
	return version{true, n.Type == snapshot.Dir, n.Inode != 0, c.number(), n.MTime, n.Size, contentSumOf(n)}
}

// enterAt is logCursor.enter for the node that the cursor has come to, which may be nil. The result holds no part.
func (c *logCursor) enterAt(n *snapshot.Node) *logCursor {
	if n == nil || n.Type != snapshot.Dir {
		return nil
	}
	own := *n
	return c.log.open(c.subfolder(), &own)
}

// compare fills f.differences, and those of the folders below.
func (f *folderPair) compare() {
	for _, c := range []*logCursor{f.earlier, f.later} {
		if c != nil {
			f.kind = max(f.kind, c.folder.Kind)
		}
	}
	var names []string
	f.eachName(func(name string, earlier, later *snapshot.Node) {
		names = append(names, name)
		isLost := f.isLost
		if f.later != nil && isAmong(f.later.folder.Lost, name) {
			isLost = true
		}
		earlierSub, laterSub := f.earlier.enterAt(earlier), f.later.enterAt(later)
		if isAtRest := laterSub == nil || laterSub.folder.Rested; isAtRest && !isLost && sameNode(earlier, later) {
			return
		}
		d := &entryPair{in: f, name: name, earlier: versionOf(f.earlier, earlier), later: versionOf(f.later, later), isLost: isLost}
		database, ok := snapshot.DatabaseOf(name)
		d.isJournal = ok && isAmong(names, database)
		if earlierSub != nil || laterSub != nil {
			d.sub = &folderPair{path: f.path + "/" + name, entry: d, earlier: earlierSub, later: laterSub, isLost: isLost}
			d.sub.compare()
		}
		f.differences = append(f.differences, d)
	})
}

// sameNode reports whether two nodes, which may be nil, describe the same. It ignores marks.
func sameNode(a, b *snapshot.Node) bool {
	if a == nil || b == nil {
		return a == b
	}
	hasSameContent := a.Tree == b.Tree && slices.Equal(a.Content, b.Content) && slices.Equal(a.List, b.List)
	return a.Type == b.Type && equalStat(a, b) && hasSameContent
}

// each calls a function for the differences in and below the folder, which may be nil.
func (f *folderPair) each(do func(*entryPair)) {
	if f == nil {
		return
	}
	for _, d := range f.differences {
		do(d)
		d.sub.each(do)
	}
}

// parent is nil for the root.
func (f *folderPair) parent() *folderPair {
	if f.entry == nil {
		return nil
	}
	return f.entry.in
}

// find returns the difference of that name, or nil.
func (f *folderPair) find(name string) *entryPair {
	at, found := slices.BinarySearchFunc(f.differences, name, func(d *entryPair, name string) int { return strings.Compare(d.name, name) })
	if !found {
		return nil
	}
	return f.differences[at]
}

// isLeaf reports whether a version of the name is anything but a folder with entries.
func (d *entryPair) isLeaf(v version) bool {
	if v.isFolder {
		return len(d.sub.differences) == 0
	}
	return v.exists
}

// hasLeft reports whether the earlier file is no longer under this name.
func (d *entryPair) hasLeft() bool { return d.isLeaf(d.earlier) && d.isOther() }

// hasCome reports whether the later file was not under this name before.
func (d *entryPair) hasCome() bool { return d.isLeaf(d.later) && !d.isLost && d.isOther() }

// isDeleted reports whether the name had a file, and has nothing now.
func (d *entryPair) isDeleted() bool {
	return d.earlier.exists && !d.earlier.isFolder && !d.later.exists
}

// hasGrown reports whether the name has a longer file than before.
func (d *entryPair) hasGrown() bool {
	isFileInBoth := d.earlier.exists && d.sub == nil
	return isFileInBoth && d.later.size > d.earlier.size
}

// top returns the name itself, or the outermost folder around it that only one reading has.
func (d *entryPair) top() *entryPair {
	for d.in.earlier == nil || d.in.later == nil {
		d = d.in.entry
	}
	return d
}

// isInSet reports whether the name is part of a fileSet. One that has come or gone as a whole does not count.
func (d *entryPair) isInSet() bool { return d.top().in.kind != fileset.None }

func (d *entryPair) isOther() bool {
	if d.isLost {
		return true
	}
	bothAreFolders := d.earlier.isFolder && d.later.isFolder
	return !bothAreFolders && d.earlier.number != d.later.number
}
