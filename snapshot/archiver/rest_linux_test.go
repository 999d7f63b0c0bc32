package archiver

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// This file judges what the seeded writer's backups have stored by the two rules for later passes.

// restJudge knows each state of the source, and when the backup has read each folder. The writer's lock guards it.
type restJudge struct {
	history []modelState
	visits  []*folderVisit
	moved   []string       // the names that were moved away or deleted
	read    map[int]string // the files of the first pass by their numbers

	passStart int // in the history
}

// modelState is the source after one change.
type modelState struct {
	changed string
	at      time.Time
	items   map[string]modelItem
}

// folderVisit lasts from when a pass enters a folder until it has read all below it.
type folderVisit struct {
	folder   string
	pass     int
	from, to int             // in the history; to is -1 until it is known
	shows    bool            // the stamps show that earlier changes are over
	unread   map[string]bool // only the first pass tells of each file at once
	hasLeft  bool
}

func (w *seededWriter) record(changed string) {
	w.rests.history = append(w.rests.history, modelState{changed, systemTime(), maps.Clone(w.now)})
}

func (s modelState) concerns(folder string) bool {
	return s.changed != "" && related(s.changed, folder)
}

func related(a, b string) bool { return isAtOrBelow(a, b) || isAtOrBelow(b, a) }

func (j *restJudge) hasChanged(folder string) bool {
	return slices.ContainsFunc(j.history, func(s modelState) bool { return s.concerns(folder) })
}

func (j *restJudge) hasExisted(p string) bool {
	return slices.ContainsFunc(j.history, func(s modelState) bool { return s.items[p] != modelItem{} })
}

func (w *seededWriter) noteVisit(p string, n *snapshot.Node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	j := &w.rests
	for _, v := range j.visits {
		v.hasLeft = v.hasLeft || !isAtOrBelow(p, v.folder)
	}
	j.endVisits()
	if n.Type != snapshot.Dir || w.moves[w.now[p].number] > 0 || w.now[p].number == 0 {
		return
	}
	if w.passes > 1 && !w.canReadAll(p) {
		return
	}
	isRecent := func(s modelState) bool { return s.concerns(p) && !s.at.Before(stampFloor()) }
	v := &folderVisit{folder: p, pass: w.passes, from: len(j.history) - 1, to: -1, unread: map[string]bool{}}
	v.shows = !slices.ContainsFunc(j.history, isRecent)
	for file, item := range w.now {
		if item.text != "" && isAtOrBelow(file, p) {
			v.unread[file] = true
		}
	}
	j.visits = append(j.visits, v)
}

// canReadAll reports whether a later pass reads all that has changed in a folder.
func (w *seededWriter) canReadAll(folder string) bool {
	inThisPass := w.rests.history[w.rests.passStart:]
	return w.limits == nil && !slices.ContainsFunc(inThisPass, func(s modelState) bool { return s.concerns(folder) })
}

func (w *seededWriter) noteStored(m *snapshottest.MemStore, p string, n *snapshot.Node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.passes > 1 || len(n.Content) == 0 {
		return
	}
	m.Mu.Lock()
	defer m.Mu.Unlock()
	var number int
	_, err := fmt.Sscan(string(m.DataChunks[snapshot.RowAt(n.Content, 0).ID]), &number)
	w.check(err)
	w.rests.read[number] = p
	for _, v := range w.rests.visits {
		delete(v.unread, p)
	}
	w.rests.endVisits()
}

func (j *restJudge) endVisits() {
	for _, v := range j.visits {
		if v.to < 0 && v.hasLeft && len(v.unread) == 0 {
			v.to = len(j.history) - 1
		}
	}
}

// endPass is called when the next pass comes to the writer's top.
func (j *restJudge) endPass() {
	for _, v := range j.visits {
		v.hasLeft, v.unread = true, nil
	}
	j.endVisits()
	j.passStart = len(j.history)
}

func (j *restJudge) hasRested(v *folderVisit) bool {
	return v.shows && !slices.ContainsFunc(j.history[v.from+1:v.to+1], func(s modelState) bool { return s.concerns(v.folder) })
}

// wantRestedFolders checks that a folder that has rested is stored in a state that it has had. It may also have files
// from before the backup that were moved into it. After the first pass, it may have to keep a file that has left it.
func (w *seededWriter) wantRestedFolders(s storedTree, lastOld int) {
	j := &w.rests
	j.endPass()
	for _, v := range j.visits {
		mayKeepFile := v.pass > 1 && slices.ContainsFunc(j.moved, func(from string) bool { return isAtOrBelow(from, v.folder) })
		hasStayed := w.now[v.folder] == j.history[v.from].items[v.folder]
		if !j.hasRested(v) || mayKeepFile || !hasStayed {
			continue
		}
		isStored := func(state modelState) bool { return w.holds(s, v.folder, state, lastOld) }
		if !slices.ContainsFunc(j.history, isStored) {
			w.t.Errorf("%s rested in pass %d of %d, and is stored in a state that it never had", v.folder, v.pass, w.passes)
		}
	}
}

func (w *seededWriter) holds(s storedTree, folder string, state modelState, lastOld int) bool {
	for p, item := range state.items {
		text, isStored := s.texts[p]
		if isSame := isStored && text == item.text; !isSame && isAtOrBelow(p, folder) {
			return false
		}
	}
	for p, text := range s.texts {
		if _, was := state.items[p]; was || text == "" || !isAtOrBelow(p, folder) {
			continue
		}
		var number int
		_, err := fmt.Sscan(text, &number)
		w.check(err)
		if wasMovedIn := number <= lastOld && w.moves[number] > 0; !wasMovedIn {
			return false
		}
	}
	return true
}

// wantReadFiles checks that each file of the first pass is stored, if it still exists. Only a file that is moved
// several times can get past a walk, and may then be taken for deleted.
func (w *seededWriter) wantReadFiles(s storedTree) {
	for p, item := range w.now {
		first, wasRead := w.rests.read[item.number]
		if wasRead && w.moves[item.number] <= 1 && w.copied[item.number] == nil && !s.has(item.number) {
			w.t.Errorf("%s was read as %s, and is missing after %d passes", p, first, w.passes)
		}
	}
}

// wantCopiedFiles checks the invariant for copies: a file that the first pass has read in a folder at rest is stored,
// if it was copied to a free name and deleted, the copy still exists, and no other file has taken its first name.
func (w *seededWriter) wantCopiedFiles(s storedTree) {
	for p, item := range w.now {
		from := w.copied[item.number]
		if len(from) != 1 || w.moves[item.number] > 0 || s.has(item.number) {
			continue
		}
		if w.wasReadAtRest(from[0], item.number) && !w.rests.hasHadOther(from[0], item.number) {
			w.t.Errorf("%s was copied to %s, and is missing after %d passes", from[0], p, w.passes)
		}
	}
}

// wasReadAtRest reports whether the first pass has read a file in a folder that rested, and that is still in its place.
func (w *seededWriter) wasReadAtRest(file string, number int) bool {
	return slices.ContainsFunc(w.rests.visits, func(v *folderVisit) bool {
		items := w.rests.history[v.from].items
		hasFile := v.folder == path.Dir(file) && items[file].number == number
		return v.pass == 1 && hasFile && w.rests.hasRested(v) && w.now[v.folder] == items[v.folder]
	})
}

func (j *restJudge) hasHadOther(name string, number int) bool {
	return slices.ContainsFunc(j.history, func(s modelState) bool {
		return s.items[name].number != 0 && s.items[name].number != number
	})
}
