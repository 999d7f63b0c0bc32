package backuprun

import (
	"maps"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/loss"
	"holdfast/vault/catalog"
)

// This file holds how a census goes on from the notes of other settings: other paths, exclusions, lists or names.
//
// SPEC: No change of a backup's settings restarts the comparison for data that stays.

// mostEarlierLists is how many notes of many paths are searched, since their paths do not tell what they hold.
const mostEarlierLists = 3

// hasNewSettings reports whether the backup has never run with these settings, or its job has had others since.
func (n *census) hasNewSettings(all []censusNote) bool {
	own := slices.IndexFunc(all, func(old censusNote) bool { return old.Job == n.note.Job })
	return own < 0 || slices.ContainsFunc(all[own+1:], n.note.isOfSameJob)
}

// earlierNotes returns the notes to go on from, the best first: that of this job's last run, and then the recent ones
// of this machine, newest first. Of each job only the last counts.
func (n *census) earlierNotes(all []censusNote) (notes []censusNote) {
	isFirstRun := !slices.ContainsFunc(all, func(old censusNote) bool { return old.Job == n.note.Job })
	seen := map[[2]string]bool{}
	for _, old := range slices.Backward(all) {
		job := [2]string{old.Name, old.Host}
		isSameJob := old.Name != "" && old.Name == n.note.Name
		wasRenamed := isFirstRun && (isSameJob || old.OwnName && n.note.OwnName)
		isOutdated := old.Name != "" && seen[job] && old.Job != n.note.Job
		seen[job] = true
		switch {
		case old.Host != n.note.Host && !wasRenamed, isOutdated, old.Stream != n.note.Stream:
		case isSameJob && !slices.ContainsFunc(notes, func(other censusNote) bool { return other.Name == old.Name }):
			notes = slices.Insert(notes, 0, old)
		case old.Job == n.note.Job || n.isRecent(old.lastLook()):
			notes = append(notes, old)
		}
	}
	return notes
}

func (n *census) isRecent(t time.Time) bool { return n.began.Sub(t) < loss.Old }

// carry gives each part what earlier notes know of its files. A path that one note has covered is taken from no later one.
func (n *census) carry(notes []censusNote) {
	if n.note.Stream {
		n.carryStream(notes)
		return
	}
	n.forgetStates()
	var covered []string
	lists := 0
	for _, old := range notes {
		if old.isOnePlace() {
			if lists++; lists > mostEarlierLists {
				continue
			}
			n.followsList = n.followsList || lists == 1 && old.Name == n.note.Name && len(n.job.Archive.Listed) > 0
		}
		var gave []string
		for _, from := range old.Parts {
			if n.isUsable(old, from) && n.carryPart(old, from, covered) {
				gave = append(gave, folderOf(from.Path))
			}
		}
		if len(gave) > 0 && old.Host == n.note.Host {
			maps.Copy(n.paths.inherited, n.paths.heldRows(old.Job))
		}
		covered = append(covered, gave...)
	}
}

// forgetStates leaves the parts nothing to compare with.
func (n *census) forgetStates() {
	for i := range n.note.Parts {
		n.note.Parts[i].Before, n.note.Parts[i].Tracker = "", loss.Tracker{}
	}
}

// isUsable reports whether a part's state can still be brought back, and was not emptied on purpose.
func (n *census) isUsable(old censusNote, p censusPart) bool {
	emptied, isEmptied := old.emptiedLoss(p)
	return n.ownSnapshot(p.Before).Link.CID.Defined() && !(isEmptied && old.acceptance().Covers(emptied))
}

// carryPart hands the files of one earlier part to the parts that have them now, and reports whether there are any.
func (n *census) carryPart(old censusNote, from censusPart, covered []string) (gave bool) {
	folder := folderOf(from.Path)
	if liesIn(folder, covered) {
		return false
	}
	for i := range n.note.Parts {
		if !strings.HasPrefix(folder, n.within[i]) && !strings.HasPrefix(n.within[i], folder) {
			continue
		}
		p := &n.note.Parts[i]
		had := p.Tracker.Tally
		enough := p.Tracker.Carry(&from.Tracker, func(name string) (string, bool) {
			path := name // that of a part which is one file
			if !strings.HasPrefix(name, "/") {
				path = folder + name
			}
			return n.nameIn(i, path), n.partOf(path) == i && !liesIn(path, covered) && n.stays(path)
		})
		if p.Tracker.Tally == had && enough {
			continue
		}
		if gave = true; p.Before == "" {
			p.Before, n.thin[i] = from.Before, !enough
		}
		if p.Before == from.Before && old.Name == n.note.Name {
			p.inheritAnswers(old, from)
		}
	}
	return gave
}

// carryStream lets a job's stream have another name, or be of another host.
func (n *census) carryStream(notes []censusNote) {
	if len(notes) == 0 || len(notes[0].Parts) != 1 || notes[0].Name == "" || notes[0].Name != n.note.Name || n.note.Parts[0].Before != "" {
		return
	}
	if p, from := &n.note.Parts[0], notes[0].Parts[0]; n.isUsable(notes[0], from) {
		from.Always = from.Always || notes[0].acceptance().Covers(snapshot.Loss{Path: from.Path})
		from.Path = p.Path
		*p = from
	}
}

// inheritAnswers takes over what a person has said about the same path in the same job. It says nothing about any other.
func (p *censusPart) inheritAnswers(old censusNote, from censusPart) {
	if string(p.Path) == string(from.Path) {
		p.Lessons = from.Lessons
		p.Always = from.Always || old.acceptance().Covers(snapshot.Loss{Path: from.Path})
	}
}

// stays reports whether the backup is still meant to have a path of a snapshot. A file that has gone from both a list
// and the disk was not taken out of the backup: a program such as find no longer lists it.
func (n *census) stays(path string) bool {
	return n.scope.Covers(path) || n.scope.Names(strings.TrimSuffix(path, "/")) || n.hasLeftList(path)
}

func (n *census) hasLeftList(path string) bool {
	onDisk, known := pathOnDisk(path)
	return n.followsList && known && n.paths.isMissing(onDisk)
}

// pathOnDisk undoes snapshot.PathIn. It cannot do that for a share under Windows.
func pathOnDisk(path string) (string, bool) {
	if drive, rest, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/"); runtime.GOOS == "windows" {
		return filepath.Clean(drive + ":/" + rest), len(drive) == 1
	}
	return filepath.Clean(path), true
}

// leaveOut takes out of a part's look what only the walk has found to be left out: by a marker, a size or a mount.
//
// SPEC: For a sudden loss, files that an ignore file hides count as deleted.
func (n *census) leaveOut(i int, snap *snapshot.Snapshot) {
	scope := snapshot.Snapshot{Paths: snap.Paths, Omitted: snap.Omitted.WithoutIgnoreFiles()}.Scope()
	n.looks[i].LeaveOut(func(name string) bool { return !strings.HasPrefix(name, "/") && scope.Omits(n.within[i]+name) })
}

// leaveOutFolders takes out of a part's look what an earlier backup has stored at some paths, and this one has not.
func (n *census) leaveOutFolders(i int, paths []string) {
	var folders []string
	for _, path := range paths {
		folders = append(folders, folderOf([]byte(path)))
	}
	if len(folders) > 0 {
		n.looks[i].LeaveOut(func(name string) bool { return liesIn(name, folders) || liesIn(n.within[i]+name, folders) })
	}
}

// noteInherited has the paths that held data under other settings count as emptied if they hold none now.
func (n *census) noteInherited() {
	listed := setOf(n.job.Archive.Listed)
	for _, p := range n.note.Parts {
		if path := string(p.Path); path != "" && !listed[path] && p.Tracker.Held().Bytes > 0 {
			n.paths.inherited.add(n.paths.pathID(path))
		}
	}
}

// folderOf returns the path of a part in a snapshot, with a last slash.
func folderOf(path []byte) string {
	return strings.TrimSuffix(snapshot.PathIn(string(path)), "/") + "/"
}

func liesIn(path string, folders []string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return strings.HasPrefix(path+"/", folder) })
}

// jobName returns the tag by which a job marks its snapshots; empty for a backup without a job.
func jobName(tags []string) string {
	if i := slices.IndexFunc(tags, func(tag string) bool { return strings.HasPrefix(tag, "job:") }); i >= 0 {
		return tags[i]
	}
	return ""
}

func (n censusNote) acceptance() catalog.Acceptance {
	return catalog.Acceptance{Before: n.Accepted, Always: n.Always}
}
