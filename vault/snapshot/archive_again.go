package snapshot

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"strings"

	"holdfast/internal/system/stall"
	"holdfast/seal"
)

// This file holds the rule for files that are renamed during a backup. Such a file can leave a folder before the walk
// comes to it, for one that the walk has listed already. So the second listing waits until the whole walk has ended.
//
// SPEC: When it has read everything, the backup lists each folder that has changed once more, and takes the new names.

// secondListing is the work after the walk.
type secondListing struct {
	*archiving
	changed []loggedFolder
	renamed map[fileNumber]likeness       // what is stored under a name that it has left since
	arrived map[fileNumber][]*replacement // by the file that has taken a stored name
	wanted  map[string]map[string]bool    // the stored names that are taken again, by folder
	mixed   map[string]bool               // see Notes.Mixed
	lost    map[fileNumber]Time           // when the files that had vanished at their turn were listed
	added   map[string][][]byte           // tree objects with the new nodes of a folder, by its path in the snapshot
}

// fileNumber names a file whatever it is called, as listings do.
type fileNumber struct{ device, inode uint64 }

// likeness tells a file from a later state of it, and from a new file that has got its number.
type likeness struct {
	kind  Type
	size  int64
	mtime Time
}

func likenessOf(n *Node) likeness { return likeness{n.Type, n.Size, n.MTime} }

// listAgain returns the root of the tree with the new names.
func (r *archiving) listAgain(ctx context.Context, root seal.ChunkID) (seal.ChunkID, error) {
	if r.notes.notListedAgain = r.log.failure(); r.notes.notListedAgain != nil {
		return root, nil
	}
	r.log.isRead = true
	s := &secondListing{archiving: r, renamed: map[fileNumber]likeness{}, added: map[string][][]byte{}}
	s.arrived, s.wanted, s.lost = map[fileNumber][]*replacement{}, map[string]map[string]bool{}, r.gone.listedAt()
	s.mixed = map[string]bool{}
	err := r.log.each(ctx, s.examine)
	s.chooseReplacements()
	r.withReaders(ctx, func() {
		for i := 0; err == nil && ctx.Err() == nil && i < len(s.changed); i++ {
			err = s.takeNewNames(ctx, s.changed[i])
		}
	})
	if err == nil && len(s.added) > 0 {
		root, err = s.storeAgain(ctx)
	}
	if err == nil && r.log.failure() == nil {
		err = r.forgetMoved(ctx)
	}
	return root, err
}

// examine notes a folder if it has changed, and the stored files that have left it.
func (s *secondListing) examine(was loggedFolder) error {
	if was.Place == nil || !s.mayHaveChanged(was) {
		return nil
	}
	f, now := s.reopen(was)
	if f == nil {
		return nil
	}
	defer f.release()
	before, err := s.log.listing(was)
	if err != nil {
		return err
	}
	changed := len(s.newNames(was, before, now)) > 0
	if before.lostAny(now) {
		err = s.log.nodes(was, func(n *Node) error {
			old, _ := before.find(string(n.Name))
			switch e, there := now.find(old.name); {
			case old.inode == 0:
			case !there:
				s.renamed[storedNumber(was, old, n)] = likenessOf(n)
			case e.inode != 0 && e.inode != old.inode:
				changed = s.noteReplaced(replacedName{f, was, before, e}, n) || changed
			}
			return nil
		})
	}
	if changed {
		s.changed = append(s.changed, was)
	}
	return err
}

// storedNumber names the file that was stored for an entry. It may have taken that name after the listing.
func storedNumber(in loggedFolder, e entry, n *Node) fileNumber {
	return fileNumber{in.Stamp.Device, cmp.Or(uint64(n.Inode), e.inode)}
}

func (l entryList) lostAny(now entryList) bool {
	for _, e := range l {
		if same, _ := now.find(e.name); same != e {
			return true
		}
	}
	return false
}

func stampOf(info fs.FileInfo) folderStamp {
	var n Node
	id := fillSystem(&n, info)
	return folderStamp{Device: id.dev, Inode: id.ino, MTime: TimeOf(info.ModTime()), CTime: n.CTime}
}

// mayHaveChanged is false for a folder that has gone or was replaced.
func (s *secondListing) mayHaveChanged(was loggedFolder) bool {
	place := string(was.Place)
	info, err := stall.Call(s.log.contextOf(was).on.mount, func() (fs.FileInfo, error) { return os.Stat(place) })
	if err != nil {
		return false
	}
	now, opened := stampOf(info), Span{was.Opened, was.Opened}
	showsChanges := now.MTime.settled(opened) && now.CTime.settled(opened)
	return now.isOf(was) && (now != was.Stamp || !showsChanges || s.gone.anyIn(string(was.Path)))
}

func (s folderStamp) isOf(f loggedFolder) bool {
	return s.Device == f.Stamp.Device && s.Inode == f.Stamp.Inode
}

// reopen lists a folder again. It returns nil if that fails, or if a marker file leaves out the folder's content now.
func (s *secondListing) reopen(was loggedFolder) (*folder, entryList) {
	on := s.log.contextOf(was).on
	f, err := stall.Open(on.mount, func() (*folder, error) { return openFolder(string(was.Place)) }, (*folder).release)
	if err != nil {
		return nil, nil
	}
	f.on = on
	info, err := f.stat()
	if err == nil && !stampOf(info).isOf(was) { // a link may have taken the place of a folder above it
		err = errReplaced
	}
	var now entryList
	if err == nil {
		now, err = f.steadyList()
	}
	if _, marked := s.tagIn(f); err != nil || marked {
		f.release()
		return nil, nil
	}
	return f, now
}

// newNames returns the entries that the walk has not dealt with: they were not listed, or had vanished at their turn.
func (s *secondListing) newNames(was loggedFolder, before, now entryList) (all entryList) {
	given := s.log.contextOf(was).given
	for _, e := range now {
		if given.under(e.name) == nil && (!before.has(e.name) || s.gone.has(string(was.Path), e.name)) {
			all = append(all, e)
		}
	}
	return all
}

// takeNewNames hands what is new in a folder to the readers.
func (s *secondListing) takeNewNames(ctx context.Context, was loggedFolder) error {
	before, err := s.log.listing(was)
	if err != nil {
		return err
	}
	f, now := s.reopen(was)
	if f == nil {
		return nil
	}
	defer f.release()
	wanted := s.choose(f, was, before, now)
	if len(wanted) == 0 {
		return nil
	}
	d := s.lateDir(was, f, wanted)
	s.noteJournals(d, wanted.names())
	for _, e := range wanted {
		s.visit(ctx, visit{in: f, name: e.name, dev: d.dev, parent: d})
	}
	s.settleGhosts(f, d)
	d.leave(ctx)
	return nil
}

// choose returns the entries of a changed folder that are to be read now.
func (s *secondListing) choose(f *folder, was loggedFolder, before, now entryList) (wanted entryList) {
	path := string(was.Path)
	whole := s.gone.areAllIn(path, now, func(e entry) bool { return s.ageOf(f, e, was.Opened, maxDepth) != older })
	for _, e := range s.newNames(was, before, now) {
		if s.isStored(f, was, e) || isLaterJournal(f, before, e.name) {
			continue
		}
		age := older
		if !before.has(e.name) && !s.options.Exclude.matchItself(path+"/"+e.name) {
			age = s.ageOf(f, e, was.Opened, maxDepth)
		}
		if age == later && whole {
			continue
		}
		if wanted = append(wanted, e); age != older {
			s.noteMixed(was)
		}
	}
	for name := range s.wanted[path] {
		if e, there := now.find(name); there {
			wanted = append(wanted, e)
		}
	}
	return wanted.sorted()
}

func (s *secondListing) noteMixed(f loggedFolder) {
	if path := cmp.Or(string(f.Path), "/"); !s.mixed[path] {
		s.mixed[path] = true
		s.notes.mixed.add(path)
	}
}

// isStored reports whether the snapshot has this very file or folder, unchanged, under a name that it has left.
func (s *secondListing) isStored(f *folder, in loggedFolder, e entry) bool {
	stored, found := s.renamed[fileNumber{in.Stamp.Device, e.inode}]
	if !found {
		return false
	}
	info, err := f.lstat(e.name)
	if err != nil {
		return false
	}
	n, _, _ := s.owners.meta(e.name, info)
	return likenessOf(&n) == stored
}

// isLaterJournal reports whether a name is a journal that SQLite has begun since its database was stored. It would damage that.
func isLaterJournal(f *folder, before entryList, name string) bool {
	database, ok := databaseOf(name)
	return ok && before.has(database) && f.isSQLites(name)
}

// lateDir returns a directory that collects the new nodes of a folder, and is no part of the tree.
func (s *secondListing) lateDir(was loggedFolder, f *folder, wanted entryList) *pendingDir {
	c, path := s.log.contextOf(was), string(was.Path)
	d := newPendingDir(s.archiving, nil, Node{})
	d.path, d.level, d.source, d.origin, d.late = path, strings.Count(path, "/"), c.source, c.origin, true
	d.dev = identity{dev: was.Stamp.Device, ino: was.Stamp.Inode, known: was.Stamp.Inode != 0}
	d.listed = &listedFolder{place: f.path, entries: wanted, opened: f.opened, stamp: was.Stamp, context: c}
	d.writer.sink = noSink{} // storeAgain stores the nodes, among the earlier ones
	logPart := d.writer.stored
	d.writer.stored = func(object []byte) {
		logPart(object)
		s.log.mu.Lock()
		defer s.log.mu.Unlock()
		s.added[path] = append(s.added[path], object)
	}
	return d
}
