package offsite

import (
	"slices"

	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// listing is what the destination shows. Nearly all of that is as the inventory has it, and takes one bit.
type listing struct {
	unchanged map[familyKey]uint64 // a bit for each slot whose kept version is there as it was
	names     map[layout.Object]listed
}

const slotsInWord = 64

func newListing() listing { return listing{map[familyKey]uint64{}, map[layout.Object]listed{}} }

// add takes in a version of an object. The item may be nil.
func (l listing) add(o layout.Object, v remote.Version, it *item) {
	isUnchanged := it.isVersion(v) && !v.Bad && !versionOf(v).differs(*it.Kept)
	if isUnchanged && slotOf(o) < slotsInWord {
		l.unchanged[familyOf(o)] |= 1 << slotOf(o)
		return
	}
	l.names[o] = l.names[o].with(v, it)
}

// of returns what was shown of an object, given the item that add was given.
func (l listing) of(o layout.Object, it *item) listed {
	shown := l.names[o]
	if shown.kept == nil && l.unchanged[familyOf(o)]>>slotOf(o)&1 == 1 {
		shown.kept = it.Kept
	}
	return shown
}

// isVersion reports whether a listed version is the kept one. The item may be nil.
func (it *item) isVersion(v remote.Version) bool {
	return it != nil && it.Kept != nil && it.Kept.ID == v.ID && !v.Marker
}

// listed is what a listing shows of one name.
type listed struct {
	kept   *version
	others []remote.Version
}

func (l listed) with(v remote.Version, it *item) listed {
	if it.isVersion(v) {
		kept := versionOf(v)
		return listed{&kept, l.others}
	}
	v.Name = ""
	l.others = append(l.others, v)
	slices.SortStableFunc(l.others, func(a, b remote.Version) int { return a.Uploaded.Compare(b.Uploaded) })
	return listed{l.kept, l.others[:min(len(l.others), maxOthers)]}
}
