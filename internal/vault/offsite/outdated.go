package offsite

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/vault/offsite/layout"
)

// outdated describes the sources whose newest snapshot in the copy is deleted in the vault. A recovery depends on that
// snapshot until a newer one has arrived. Its release would hide it, and so would the entry of a later deleted
// snapshot, which comes without its data.
type outdated struct {
	// replacing has for each such later entry the source's next snapshot that is not deleted.
	replacing map[ident.CID]ident.CID
	// awaited are the entries that must be in the copy before releases may overtake any other.
	awaited []layout.Object
}

func outdatedIn(p *plan, lacks func(layout.Object) bool) outdated {
	newest, uncopied := map[sourceID]snapshot{}, map[sourceID][]snapshot{}
	for _, s := range p.Snapshots {
		if lacks(entryOf(s.Entry)) {
			uncopied[s.Source] = append(uncopied[s.Source], s)
		} else {
			newest[s.Source], uncopied[s.Source] = s, nil
		}
	}
	o := outdated{replacing: map[ident.CID]ident.CID{}}
	isFinished := func(s snapshot) bool { return !s.Deleted && !p.Demands[s.Entry].IsCheckpoint }
	for source, last := range newest {
		if !last.Deleted {
			continue
		}
		newer := uncopied[source]
		i := slices.IndexFunc(newer, isFinished)
		if i < 0 { // a rewrite may have carried its data into any other source
			o.awaited = append(o.awaited, p.heads()...)
			continue
		}
		o.awaited = append(o.awaited, entryOf(newer[i].Entry))
		for _, hiding := range newer[:i] {
			o.replacing[hiding.Entry] = newer[i].Entry
		}
	}
	if len(newest) == 0 { // releases alone would look like a vault whose backups were all deleted
		if i := slices.IndexFunc(p.Snapshots, isFinished); i >= 0 {
			o.awaited = append(o.awaited, entryOf(p.Snapshots[i].Entry))
		}
	}
	return o
}

// heads returns the last entry of each device's lane.
func (p *plan) heads() (all []layout.Object) {
	for _, entries := range p.Lanes {
		all = append(all, entries[max(0, len(entries)-1):]...)
	}
	return all
}
