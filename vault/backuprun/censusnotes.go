package backuprun

import (
	"slices"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/loss"
	"holdfast/vault/local"
)

// This file holds what the notes say of each job.

// censusNote is about one source, as it is backed up by one set of rules.
type censusNote struct {
	Job     [16]byte     `cbor:"job"`
	Source  [16]byte     `cbor:"source"`
	Host    string       `cbor:"host"`
	OwnName bool         `cbor:"own_name,omitempty"` // as in snapshot.Snapshot
	Name    string       `cbor:"name,omitempty"`     // see jobName
	Stream  bool         `cbor:"stream,omitempty"`
	Parts   []censusPart `cbor:"parts"`
	News    []loss.News  `cbor:"news,omitempty"`

	// Only a device that may not read relies on these.
	Newest   string          `cbor:"newest"` // the ID of the source's last snapshot
	Losses   []snapshot.Loss `cbor:"losses,omitempty"`
	Returned []snapshot.Loss `cbor:"returned,omitempty"`
	Emptied  [][]byte        `cbor:"emptied,omitempty"`  // of that snapshot
	Accepted []string        `cbor:"accepted,omitempty"` // as catalog.Acceptance.Before
	Always   bool            `cbor:"always,omitempty"`
}

// censusPart is what is judged together.
type censusPart struct {
	Path    []byte       `cbor:"path,omitempty"` // as snapshot.Loss.Path
	Before  string       `cbor:"before"`         // the ID of the snapshot whose state Tracker has
	Tracker loss.Tracker `cbor:"tracker"`
	Lessons loss.Lessons `cbor:"lessons,omitempty"`
	Always  bool         `cbor:"always,omitempty"` // all its losses were accepted under earlier settings
}

// teach takes in a loss that was intended.
func (n *censusNote) teach(l snapshot.Loss) {
	for i, p := range n.Parts {
		if string(p.Path) == string(l.Path) {
			n.Parts[i].Lessons = p.Lessons.With(l.Change)
		}
	}
}

// GoneFolders returns the old folders that a profile's recent backups have found gone, without an alarm. It uses no network.
func GoneFolders(h local.Home, name string) (all []loss.News) {
	for _, note := range (&sourceNotes{dir: h.VaultDir(name)}).read().Jobs {
		all = append(all, note.News...)
	}
	return all
}

// ownNote returns the note of this backup's settings. New rules go on with the losses of their source.
func (n *census) ownNote(all []censusNote) censusNote {
	note := censusNote{
		Job: n.paths.jobID(), Source: n.source(), Host: n.common.Host, OwnName: n.common.OwnName,
		Name: jobName(n.common.Tags), Stream: n.job.Stream != nil, Parts: []censusPart{{}},
	}
	last := note.lastOfJob(all)
	hasShrunk := last.isOnePlace() && len(n.job.Archive.Listed) > 0 // a list stays one place when most of its files have gone
	if len(n.common.Paths) <= mostParts && !hasShrunk {
		note.Parts = make([]censusPart, len(n.common.Paths))
		for i, path := range n.common.Paths {
			note.Parts[i].Path = path
		}
	}
	for _, old := range all {
		if old.Source == note.Source {
			note.Losses, note.Emptied, note.Accepted, note.Always = old.Losses, old.Emptied, old.Accepted, old.Always
			note.Returned = old.Returned
		}
		if old.Job == note.Job && len(old.Parts) > 0 {
			note.Parts, note.News = slices.Clone(old.Parts), loss.RecentNews(slices.Clone(old.News), n.began.UnixMilli())
		}
	}
	return note
}

// lastOfJob returns the newest note with the same job name, which may be empty, and the same host; the zero one if there is none.
func (n censusNote) lastOfJob(all []censusNote) censusNote {
	for _, old := range slices.Backward(all) {
		if old.Name == n.Name && old.Host == n.Host {
			return old
		}
	}
	return censusNote{}
}

func (n censusNote) isOfSameJob(other censusNote) bool {
	return n.Name != "" && other.Name == n.Name && other.Host == n.Host
}

// isOnePlace reports whether all paths are judged together.
func (n censusNote) isOnePlace() bool { return len(n.Parts) == 1 && len(n.Parts[0].Path) == 0 }

func (n censusNote) lastLook() time.Time {
	var last int64
	for _, p := range n.Parts {
		last = max(last, p.Tracker.Time)
	}
	return time.UnixMilli(last)
}

// emptiedLoss returns the loss of a part that was emptied in the last snapshot.
func (n censusNote) emptiedLoss(p censusPart) (snapshot.Loss, bool) {
	if i := slices.IndexFunc(n.Losses, func(l snapshot.Loss) bool { return l.Emptied && string(l.Path) == string(p.Path) }); i >= 0 {
		return n.Losses[i], true
	}
	return snapshot.Loss{}, false
}
