package offsite

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/offsite/layout"
)

// This file keeps a recovery on each source's last whole snapshot while a copy is behind. Two things could hide that
// snapshot: its own release, and the entry of a later deleted snapshot, which comes without its data.

// outdated says what must not reach a copy before a newer snapshot does.
type outdated struct {
	// replacing has for each entry that would hide a snapshot the source's next snapshot that is not deleted.
	replacing map[ident.CID]ident.CID
	// awaited has for each deletion that must wait, by its request, the entries that it waits for.
	awaited map[ident.CID][]layout.Object
}

// lineage is the snapshots of one source without its live checkpoints, the oldest first.
type lineage struct{ copied, uncopied []snapshot }

func lineagesOf(p *plan, lacks func(layout.Object) bool) map[sourceID]lineage {
	all := map[sourceID]lineage{}
	for _, s := range p.Snapshots {
		l := all[s.Source]
		switch {
		case p.Demands[s.Entry].IsCheckpoint:
		case lacks(entryOf(s.Entry)):
			l.uncopied = append(l.uncopied, s)
		default:
			l.copied, l.uncopied = append(l.copied, s), nil
		}
		all[s.Source] = l
	}
	return all
}

func outdatedIn(p *plan, lacks func(layout.Object) bool) outdated {
	unsent := map[ident.CID]bool{} // requests
	for _, files := range p.Deletions {
		if slices.ContainsFunc(files, lacks) {
			unsent[files[0].ID] = true
		}
	}
	o := outdated{replacing: map[ident.CID]ident.CID{}, awaited: map[ident.CID][]layout.Object{}}
	lineages, isEmpty := lineagesOf(p, lacks), true
	for _, l := range lineages {
		isEmpty = isEmpty && len(l.copied) == 0
		for _, request := range l.recovered(unsent).DeletedBy {
			o.awaited[request] = append(o.awaited[request], l.successors(p)...)
		}
	}
	for _, l := range lineages {
		o.addHiding(l)
	}
	isFinished := func(s snapshot) bool { return !s.Deleted && !p.Demands[s.Entry].IsCheckpoint }
	if first := slices.IndexFunc(p.Snapshots, isFinished); isEmpty && first >= 0 {
		for request := range unsent { // releases alone would look like a vault whose backups were all deleted
			o.awaited[request] = []layout.Object{entryOf(p.Snapshots[first].Entry)}
		}
	}
	return o
}

// recovered returns the newest snapshot in the copy whose release is not there. It is zero if there is none.
func (l lineage) recovered(unsent map[ident.CID]bool) snapshot {
	for _, s := range slices.Backward(l.copied) {
		if !s.Deleted || slices.ContainsFunc(s.DeletedBy, func(request ident.CID) bool { return unsent[request] }) {
			return s
		}
	}
	return snapshot{}
}

// successors returns the entries with which the copy no longer depends on the snapshots that it has of the source.
func (l lineage) successors(p *plan) []layout.Object {
	for _, s := range l.uncopied {
		if !s.Deleted {
			return []layout.Object{entryOf(s.Entry)}
		}
	}
	return p.heads() // a rewrite may have carried its data into any other source
}

// addHiding notes the deleted snapshots that a recovery could take for the source's newest. It passes over one only
// if the release is there, and an older snapshot is not deleted. It tries the newest commit of buckets in any case.
func (o outdated) addHiding(l lineage) {
	waits := func(request ident.CID) bool { return len(o.awaited[request]) > 0 }
	isLastDeleted := len(l.copied) > 0 && l.copied[len(l.copied)-1].Deleted
	var hiding []ident.CID
	for _, s := range l.uncopied {
		switch {
		case !s.Deleted:
			for _, entry := range hiding {
				o.replacing[entry] = s.Entry
			}
			hiding, isLastDeleted = nil, false
		case isLastDeleted || s.IsCommit || slices.ContainsFunc(s.DeletedBy, waits):
			hiding = append(hiding, s.Entry)
		}
	}
}

// deletions returns what a copy lacks of the plan's deletions.
func (o outdated) deletions(p, lacking *plan) (all []ledgerChain) {
	for i, files := range lacking.Deletions {
		if len(files) > 0 {
			all = append(all, ledgerChain{files, o.awaited[p.Deletions[i][0].ID]})
		}
	}
	return all
}

// heads returns the last entry of each device's lane.
func (p *plan) heads() (all []layout.Object) {
	for _, entries := range p.Lanes {
		all = append(all, entries[max(0, len(entries)-1):]...)
	}
	return all
}
