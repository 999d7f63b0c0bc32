package archiver

import (
	"context"

	"holdfast/internal/lazy"
	"holdfast/snapshot"
	"holdfast/snapshot/fileset"
)

// This file ends a later pass. It takes back whatever would make the snapshot worse than the pass before has left it.
// The walk cannot decide that: it learns only at the end of a folder whether that was at rest, and only at its own end
// where a file has gone.
//
// For example, pass 1 reads the folders archive and inbox at rest. A program then copies inbox/scan to archive/0002,
// adds a line to the large file archive/catalogue, and deletes inbox/scan. Pass 2 does not read the catalogue again:
//
//	         pass 1          pass 2                 result
//	archive  old catalogue   old catalogue, 0002    old catalogue
//	inbox    scan            nothing                scan
//
// The archive never was as pass 2 has it, so keepRested makes it fall back to pass 1. That drops the new file 0002,
// which may be a copy of any file that pass 2 has found deleted. So the scan counts as moved, and keepAllMoved makes
// the inbox fall back too.

// merger chooses between the readings of a pass and of the pass before.
type merger struct {
	run       *archiving
	left      map[loggedNumber][]*entryPair
	came      map[fileKey]version
	unchecked []*entryPair // files that have left their names, and may be saved nowhere

	deleted     []*entryPair                // files to check again when the first new file is dropped
	deletedWith map[contentSum][]*entryPair // the same, to check again when a copy of them is dropped
	savedCopies map[contentSum]bool         // of the files that have come, unless one with that content is dropped
}

// merge corrects the tree and the counts of a later pass whose walk has ended.
func (r *archiving) merge(ctx context.Context) error {
	if !r.root.restless.Load() {
		return nil
	}
	before := r.earlier
	root := &folderPair{earlier: before.log.open(before.root.logged, nil), later: r.log.open(r.root.logged, nil)}
	root.compare()
	m := merger{run: r, left: map[loggedNumber][]*entryPair{}, came: map[fileKey]version{}}
	m.deletedWith, m.savedCopies = map[contentSum][]*entryPair{}, map[contentSum]bool{}
	root.each(m.index)
	m.keepRested(root)
	m.keepAllMoved()
	root.each(m.keepRotated)
	m.keepAllMoved()
	root.each(m.admitUnread)
	root.each(m.dropSecondName)
	root.each(m.forgetVanished)
	root.each(m.noteDrained)
	if !root.isEdited {
		return nil
	}
	result, err := r.rewrite(ctx, root, r.given)
	r.root.id, r.root.logged = result.node.Tree, result.logged
	if result.node.Mixed {
		r.notes.mixed.addOnce("/")
	}
	return err
}

// hasRested reports whether a folder of this pass, which may be nil, is stored in a state that it has had.
func (r *archiving) hasRested(c *logCursor) bool {
	if c == nil {
		return false
	}
	wasMisjudged := r.number == 1 && r.wrongClock && c.folder.OnShare
	return c.folder.Rested && !wasMisjudged
}

func (m *merger) index(d *entryPair) {
	if d.isJournal {
		return
	}
	if d.hasLeft() {
		m.left[d.earlier.number] = append(m.left[d.earlier.number], d)
		m.unchecked = append(m.unchecked, d)
	}
	if d.isDeleted() {
		m.deleted = append(m.deleted, d)
		m.deletedWith[d.earlier.content] = append(m.deletedWith[d.earlier.content], d)
	}
	if d.hasCome() {
		m.came[d.later.key()] = d.later
		m.savedCopies[d.later.content] = d.later.content != contentSum{}
	}
}

// SPEC: A folder that rested while it was read, with all below it, keeps that whole reading, unless a later pass reads all of it at rest.
func (m *merger) keepRested(f *folderPair) {
	if f.earlier == nil || f.later == nil || f.later.folder.Rested {
		return
	}
	if m.run.earlier.hasRested(f.earlier) || f.earlier.folder.Kind == fileset.DatabaseServer {
		m.fallBack(f)
		return
	}
	if f.kind.HoldsOwnFiles() { // a branch of this pass needs the objects of this pass
		return
	}
	for _, d := range f.differences {
		if d.sub != nil {
			m.keepRested(d.sub)
		}
	}
}

// SPEC: A file that was read and then moved keeps its first name until its new one is saved.
func (m *merger) keepAllMoved() {
	for len(m.unchecked) > 0 {
		d := m.unchecked[0]
		m.unchecked = m.unchecked[1:]
		switch {
		case d.isLost:
		case m.wasPassedOver(d), m.mayHaveBeenCopied(d):
			m.keepFirstName(d, true)
		case !m.isSaved(d) && m.mayHaveEscaped(d):
			m.keepFirstName(d, false)
		}
	}
}

// SPEC: If a new file is dropped, each file that the same pass found deleted counts as moved to it, provided that its folder had rested.
func (m *merger) mayHaveBeenCopied(d *entryPair) bool {
	return m.run.dropsNewFile && m.isGone(d) && m.run.earlier.hasRested(d.in.earlier)
}

// isGone reports whether a file outside any set was deleted, and is saved under no other name.
func (m *merger) isGone(d *entryPair) bool {
	if !d.isDeleted() || d.isInSet() {
		return false
	}
	hasSavedCopy := m.savedCopies[d.earlier.content]
	wasRenamed := m.isSameFile(d.earlier, m.came[d.earlier.key()])
	return !hasSavedCopy && !wasRenamed
}

// noteDrained does not make the folder fall back. Some large log grows during most backups, so each deletion would
// take back the new files around it, which a database that is read again may refer to.
//
// SPEC: If what was appended to a file is dropped, each folder from which the same pass found a file deleted is marked.
func (m *merger) noteDrained(d *entryPair) {
	isDropped := d.result == laterReading && !d.isJournal && d.earlier.size > 0
	if isDropped && m.run.dropsGrowth.Load() && m.isGone(d) {
		folder := d.top().in
		m.run.drained[folder.path] = true
		folder.edit()
	}
}

// recheckDeleted has keepAllMoved look again at the files that a dropped one may be a copy of.
func (m *merger) recheckDeleted(dropped *entryPair) {
	if content := dropped.later.content; m.savedCopies[content] {
		delete(m.savedCopies, content)
		m.unchecked = append(m.unchecked, m.deletedWith[content]...)
	}
	if !m.run.dropsNewFile && m.isNewFile(dropped) {
		m.run.dropsNewFile = true
		m.unchecked = append(m.unchecked, m.deleted...)
	}
}

// isNewFile reports whether a file that has come is neither renamed nor admissible, so that no other rule keeps it.
func (m *merger) isNewFile(d *entryPair) bool {
	if d.later.isFolder || d.isJournal || d.isInSet() {
		return false
	}
	left := m.left[d.later.number]
	wasRenamed := len(left) > 0 && m.isSameFile(left[0].earlier, d.later)
	return !wasRenamed && !m.isAdmissible(d)
}

// isSameFile does not go by the number alone, because a new file often gets that of a deleted one.
func (m *merger) isSameFile(earlier, later version) bool {
	if !later.exists || earlier.number != later.number {
		return false
	}
	isUnwritten := earlier.mtime == later.mtime && earlier.size == later.size
	return isUnwritten || m.run.bornBefore[later.number]
}

// rotationSuffix is what the name of a log's old part adds: a number or a date, and perhaps a compressor's extension.
var rotationSuffix = lazy.Regexp(`[.-]\d[\d-]*(\.[a-zA-Z]\w*)?$`)

// noteUnsaved notes that the snapshot does not get what a name holds now.
func (r *archiving) noteUnsaved(name string) {
	if at := rotationSuffix().FindStringIndex(name); at != nil {
		r.unsavedCopies.Store(name[:at[0]], true)
	}
}

// keepRotated keeps a log that has been emptied or removed, if its copy is not saved. A rotation that copies or
// compresses the log leaves only the name to follow.
func (m *merger) keepRotated(d *entryPair) {
	if _, isUnsaved := m.run.unsavedCopies.Load(d.name); isUnsaved && d.later.size < d.earlier.size {
		m.keepFirstName(d, true)
	}
}

// keepFirstName gives a name its earlier file. WasSeen says that the pass has met that file elsewhere, or a
// possible copy of it.
func (m *merger) keepFirstName(d *entryPair, wasSeen bool) {
	if d.result != laterReading {
		return
	}
	for d.in.later == nil { // a folder that has gone comes back as a whole
		d = d.in.entry
	}
	if d.in.kind.HoldsOwnFiles() {
		return
	}
	var rested *folderPair
	above := d.in
	for above != nil && m.run.earlier.hasRested(above.earlier) {
		rested, above = above, above.parent()
	}
	switch spoilsRest := above != nil && m.run.hasRested(above.later); {
	case spoilsRest && !wasSeen: // it was probably deleted
	case rested != nil:
		m.fallBack(rested)
	default:
		m.choose(d, earlierReading)
	}
}

// isSaved reports whether the result has the earlier file under each of its new names, and there is one.
func (m *merger) isSaved(d *entryPair) bool {
	return m.came[d.earlier.key()].exists && !m.wasPassedOver(d)
}

// wasPassedOver reports whether the pass has met the earlier file under a name that does not get it.
func (m *merger) wasPassedOver(d *entryPair) bool {
	_, found := m.run.passedOver.Load(d.earlier.number)
	return found
}

// mayHaveEscaped reports whether a file that the pass has not met may have been moved again meanwhile. If another file
// has its name, it counts as replaced, unless that is a new one in a busy folder, as after a log's rotation.
func (m *merger) mayHaveEscaped(d *entryPair) bool {
	if misses := m.run.missesMoves.Load(); !misses || !d.later.exists {
		return misses
	}
	isBusy := d.in.later.node != nil && d.in.later.node.Mixed
	return isBusy && !m.isOld(d.later)
}

// isOld reports whether a file is known to be older than the backup.
func (m *merger) isOld(v version) bool {
	return !v.mtime.Time().After(m.run.first.wall) || m.run.bornBefore[v.number]
}

// admitUnread adds to a folder that falls back the files that were moved into it before a pass had read them.
// They would be missing otherwise.
func (m *merger) admitUnread(d *entryPair) {
	if d.result != earlierReading || !m.isAdmissible(d) {
		return
	}
	for d.in.kind.HoldsOwnFiles() && d.in.earlier == nil { // a repository or a database comes as a whole
		d = d.in.entry
	}
	top := d.top()
	d.sub.each(func(below *entryPair) { below.take(laterReading) })
	for at := d; at != top; at = at.in.entry {
		at.take(laterReading)
	}
	top.take(laterReading)
}

// isAdmissible reports whether an older file, which no earlier pass has read, has come to a free name.
func (m *merger) isAdmissible(d *entryPair) bool {
	isUnread := d.hasCome() && m.left[d.later.number] == nil
	if !isUnread || d.isJournal || !m.isOld(d.later) {
		return false
	}
	top := d.top()
	return !top.earlier.exists && !top.in.kind.HoldsOwnFiles()
}

// dropSecondName drops a name that the walk has kept for its files, if all are saved under other names.
func (m *merger) dropSecondName(d *entryPair) {
	isTop := d.isLost && !d.in.isLost
	if !isTop || d.in.fallsBack || d.isJournal || d.in.kind.HoldsOwnFiles() {
		return
	}
	isNeeded := false
	check := func(d *entryPair) {
		if d.hasLeft() && !d.isJournal && !m.isSaved(d) {
			isNeeded = true
		}
	}
	check(d)
	d.sub.each(check)
	if !isNeeded {
		m.choose(d, noReading)
	}
}

// forgetVanished takes back the report that a file was removed unread, if the result has it under its earlier name.
func (m *merger) forgetVanished(d *entryPair) {
	if isKept := d.isLost || d.result == earlierReading; isKept && d.earlier.exists {
		number := fileNumber{device: d.earlier.number[0], inode: d.earlier.number[1]}
		m.run.vanished.Add(-m.run.gone.forgetMoved(number, d.earlier.mtime))
	}
}

// fallBack gives a folder its earlier reading.
func (m *merger) fallBack(f *folderPair) {
	if f.entry != nil {
		m.choose(f.entry, earlierReading)
	} else {
		m.chooseInside(f, earlierReading)
	}
}

// choose sets the result of a name, and of all below it.
func (m *merger) choose(d *entryPair, result reading) {
	if d.result == result {
		return
	}
	d.take(result)
	if d.later.size > 0 {
		m.run.noteUnsaved(d.name)
	}
	if d.hasGrown() {
		m.run.dropsGrowth.Store(true)
	}
	if d.hasCome() {
		if _, isKnown := m.run.passedOver.Swap(d.later.number, true); !isKnown { // many names may have one number
			m.unchecked = append(m.unchecked, m.left[d.later.number]...)
		}
		m.recheckDeleted(d)
	}
	if d.sub != nil {
		m.chooseInside(d.sub, result)
	}
}

func (m *merger) chooseInside(f *folderPair, result reading) {
	f.fallsBack = true
	f.edit()
	for _, d := range f.differences {
		m.choose(d, result)
	}
}

// take sets the result of a name, and of its journals.
func (d *entryPair) take(result reading) {
	d.result = result
	d.in.edit()
	for _, suffix := range append(snapshot.JournalSuffixes(), snapshot.IndexSuffix) {
		if journal := d.in.find(d.name + suffix); journal != nil && journal.sub == nil {
			journal.result = result
		}
	}
}

func (f *folderPair) edit() {
	for ; f != nil && !f.isEdited; f = f.parent() {
		f.isEdited = true
	}
}
