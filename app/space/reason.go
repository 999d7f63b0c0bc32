package space

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Reason is why a segment is stored. Its value is its name in JSON.
type Reason string

// The reasons.
const (
	Snapshots Reason = "snapshots" // that have no hold
	Objects   Reason = "objects"
	Buckets   Reason = "buckets"      // the newest commit, with old versions and IPFS roots
	Holds     Reason = "holds"        // on snapshots, and for locked versions
	Rotation  Reason = "key_rotation" // the last entries before one, or before a like change of members
	Past      Reason = "past"         // earlier commits of the buckets
	LongPast  Reason = "long_past"    // the held first states of months and years
	Deleted   Reason = "deleted"      // no entry needs it, and it is not released yet
)

// Reasons returns all. A segment that is stored for several counts for the first of them.
func Reasons() []Reason {
	return []Reason{Snapshots, Objects, Buckets, Holds, Rotation, Past, LongPast, Deleted}
}

// entry is what decides the Reason of an entry that is not deleted.
type entry struct {
	id      ident.CID
	source  [16]byte
	era     ledger.Era
	partial bool

	object, commit, present, held bool

	longPast bool // its hold is one of the long past
}

// reasonsOf judges the entries of one lane, given the lowest first. Automatic expiry needs so many newer ones of an era;
// 0 stands for a vault without it.
func reasonsOf(lane []entry, needs int64) map[ident.CID]Reason {
	type series struct {
		source [16]byte
		era    ledger.Era
	}
	out, newer, lastEra := map[ident.CID]Reason{}, map[series]int64{}, map[[16]byte]ledger.Era{}
	for _, e := range slices.Backward(lane) {
		of := series{e.source, e.era}
		lastEra[e.source] = max(lastEra[e.source], e.era)
		switch {
		case e.object:
			out[e.id] = Objects
		case e.present:
			out[e.id] = Buckets
		case e.longPast:
			out[e.id] = LongPast
		case e.held:
			out[e.id] = Holds
		case e.era < lastEra[e.source] && newer[of] < needs:
			out[e.id] = Rotation
		case e.commit:
			out[e.id] = Past
		default:
			out[e.id] = Snapshots
		}
		if !e.partial {
			newer[of]++
		}
	}
	return out
}
