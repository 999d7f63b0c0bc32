package backuprun

import (
	"context"
	"path/filepath"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// maxEarlier is how many interrupted runs are looked at for what they have read.
const maxEarlier = 3

// earlier returns the snapshots of the same source to compare with, newest first.
func (s *subject) earlier(ctx context.Context) ([]catalog.Snapshot, error) {
	return s.earlierUnder(ctx, false)
}

// earlierUnder is earlier that may also take those of the same paths under other names that the
// machine has given itself.
func (s *subject) earlierUnder(ctx context.Context, otherNames bool) ([]catalog.Snapshot, error) {
	source, paths, unrelated := s.source(), catalog.Texts(s.common.Paths), map[[16]byte]bool{}
	links := s.history().Lanes[s.Device()]
	var out []catalog.Snapshot
	for i := len(links) - 1; i >= 0; i-- {
		e := links[i].Entry
		other := e.Source != source
		if other && (!otherNames || !links[i].MayBeBackup() || unrelated[e.Source]) || s.isForgotten(links[i].CID) {
			continue
		}
		snap, err := s.catalog().Open(ctx, links[i])
		if err != nil {
			return nil, err
		}
		if !snap.Open {
			continue // all the more is read again
		}
		if snap.Info.Carried != nil {
			continue // it tells nothing of what this machine has read last
		}
		if other && (!snap.Info.OwnName || e.Source != s.idUnder(snap.Info.Host, paths...)) {
			unrelated[e.Source] = true
			continue
		}
		if !snap.Info.Partial {
			return append(out, snap), nil
		}
		// All checkpoints of a run have its start; the newest one holds what the others do.
		sameRun := len(out) > 0 && out[len(out)-1].Info.Time == snap.Info.Time
		if !sameRun && len(out) < maxEarlier {
			out = append(out, snap)
		}
	}
	return out, nil
}

// maxRelated is how many other sources are looked at, and maxCompared how many of them a backup is
// compared with.
const (
	maxRelated  = 16
	maxCompared = 3
)

// related returns the newest snapshots of other sources of this host that hold some of what was
// given, newest first, to compare with where there is no complete one of the same source: a list
// names other files each night, or a job is given one more folder. What cannot be opened now is
// not compared with.
func (s *subject) related(ctx context.Context) []catalog.Snapshot {
	shares := sharesWith(s.given)
	seen := map[[16]byte]bool{s.source(): true}
	links := s.history().Lanes[s.Device()]
	var out []catalog.Snapshot
	for i := len(links) - 1; i >= 0 && len(seen) <= maxRelated && len(out) < maxCompared; i-- {
		l := links[i]
		if !l.MayBeBackup() || seen[l.Entry.Source] || s.isForgotten(l.CID) || s.IsForeign(l.CID) {
			continue
		}
		snap, err := s.catalog().Open(ctx, l)
		if err != nil {
			break
		}
		if snap.Info.Carried != nil {
			continue
		}
		seen[l.Entry.Source] = true
		if snap.Open && snap.Info.Host == s.common.Host && !snap.Info.Object.Defined() && shares(snap.Info) {
			out = append(out, snap)
		}
	}
	return out
}

// sharesWith returns a function that reports whether one of a snapshot's paths is one of the given
// ones, or one lies in the other.
func sharesWith(given []string) func(snapshot.Snapshot) bool {
	is, above := map[string]bool{}, map[string]bool{}
	for _, p := range given {
		is[p] = true
		for up := filepath.Dir(p); !above[up]; up = filepath.Dir(up) {
			above[up] = true
		}
	}
	return func(snap snapshot.Snapshot) bool {
		for _, p := range catalog.Texts(snap.Paths) {
			if above[p] {
				return true
			}
			for at, below := p, ""; at != below; at, below = filepath.Dir(at), at {
				if is[at] {
					return true
				}
			}
		}
		return false
	}
}
