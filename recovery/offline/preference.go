package offline

import (
	"cmp"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/index"
)

// This file holds the rule of which place of a data chunk is read. A database's pieces are stored again and again, so that
// each snapshot has them in few segments. The plan of a download and its readers both follow this rule.

// preference orders places for the snapshots of one recovery. It does not change.
type preference struct {
	v         *Vault
	snapshots map[ident.CID]bool
	referred  ledger.Numbers // the union of their reference sets
	// withoutSet is the position in Vault.Snapshots of the last one whose set is unknown, or -1. It may refer to all before it.
	withoutSet int
}

// Prefer names the snapshots that are restored together. A chunk that several of them have is then planned and read in one place.
func (v *Vault) Prefer(all []catalog.Snapshot) { v.preferred.Store(v.newPreference(all...)) }

func (v *Vault) newPreference(all ...catalog.Snapshot) *preference {
	p := &preference{v: v, snapshots: map[ident.CID]bool{}, referred: ledger.Numbers{}, withoutSet: -1}
	for _, snap := range all {
		p.snapshots[snap.Link.CID] = true
		if set, isKnown := v.referenceSet(v.entries[snap.Link.CID], 0); isKnown {
			p.referred.AddSet(set)
		} else {
			p.withoutSet = max(p.withoutSet, v.byID[snap.Link.CID])
		}
	}
	return p
}

// preferenceFor returns that of Prefer, if the snapshot was among those.
func (v *Vault) preferenceFor(snap catalog.Snapshot) *preference {
	if p := v.preferred.Load(); p.snapshots[snap.Link.CID] {
		return p
	}
	return v.newPreference(snap)
}

// positionOf returns the position in Vault.Snapshots of the commit that has stored a segment, or -1 unless the snapshots refer to it.
func (p *preference) positionOf(segment ident.CID) int {
	at, isIntroduced := p.v.bodies.of[tagOf(segment)]
	if !isIntroduced {
		return p.withoutSet
	}
	id := p.v.bodies.entries[at.entry]
	position, isListed := p.v.byID[id]
	if !isListed {
		return -1
	}
	// An abandoned attempt has given its segments the numbers of the commit that took its place.
	isRival := p.v.Snapshots[position].Abandoned && !p.snapshots[id]
	e := p.v.entries[id]
	isInSet := !isRival && p.referred[e.Lane].Contains(e.metaNumber-int64(at.before))
	if isInSet || position <= p.withoutSet {
		return position
	}
	return -1
}

func (p *preference) refersTo(segment ident.CID) bool { return p.positionOf(segment) >= 0 }

// places is for object.ReaderConfig. It leaves no place out, so a lost one costs nothing while another is there.
//
// SPEC: Of several places of a chunk, a recovery takes the newest that its snapshots refer to, and released ones last.
func (p *preference) places(kind seal.Kind, id seal.ChunkID) ([]index.Place, error) {
	places, err := p.referredPlaces(kind, id)
	if len(places) == 0 || len(places) >= index.MaxPlaces { // the index notes the second case for its next search
		places, err = p.v.chunks.places(kind, id)
	}
	slices.SortStableFunc(places, func(a, b index.Place) int {
		byRelease := first(!p.v.released[tagOf(a.Segment)], !p.v.released[tagOf(b.Segment)])
		return cmp.Or(byRelease, cmp.Compare(p.positionOf(b.Segment), p.positionOf(a.Segment)))
	})
	return places, err
}

// referredPlaces reads the index parts that the snapshots refer to, the newest first, until a place will do.
// Any place will do for a tree object, since none is stored again on purpose.
func (p *preference) referredPlaces(kind seal.Kind, id seal.ChunkID) ([]index.Place, error) {
	c := p.v.chunks
	willDo := func(place index.Place) bool { return kind != seal.KindData || p.refersTo(place.Segment) }
	places, err := c.x.Places(kind, id)
	for more := len(p.snapshots) > 0; more && err == nil && !slices.ContainsFunc(places, willDo); {
		more = c.moreOf(p.refersTo)
		places, err = c.x.Places(kind, id)
	}
	return places, err
}

// addChunk adds the place that a reader tries first.
func (p *preference) addChunk(needs *Needs, id seal.ChunkID) {
	if places, _ := p.places(seal.KindData, id); len(places) > 0 { // the restore reports the error
		needs.add(places[0].Segment, int64(places[0].Row.Offset), int64(places[0].Row.Stored))
	}
}
