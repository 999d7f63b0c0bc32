package catalog

import (
	"cmp"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/snapshot"
)

// This file holds the rule of which snapshot is the newer one.

// When returns the time that a snapshot stands for: when it was certified, or for a carried one the
// time of its original, if that is earlier. Retention goes by Link.Time.
func (s Snapshot) When() time.Time {
	if c := s.Info.Carried; c != nil && c.Time.Time().Before(s.Link.Time) {
		return c.Time.Time().In(s.Link.Time.Location())
	}
	return s.Link.Time
}

// Maker returns the device among whose snapshots this one counts. That is its lane, unless this machine
// has carried it from another device. No other carrier is believed: a thief could speak for any device.
func (s Snapshot) Maker() ident.PublicKey { return cmp.Or(s.maker, s.Link.Entry.Lane) }

// ForAnother reports whether a snapshot with this device's key counts among another device's.
func (s Snapshot) ForAnother() bool { return s.Maker() != s.Link.Entry.Lane }

// FromMaker reports whether a snapshot was not carried for any device other than Maker.
func (s Snapshot) FromMaker() bool { return s.author().behind() == "" }

// SpeaksForAnother reports whether a snapshot with this device's key claims to come from another device, of any vault.
func (s Snapshot) SpeaksForAnother() bool { return s.ForAnother() || s.own && !s.FromMaker() }

// otherMaker returns the device that a carried snapshot claims to be of, unless that is Maker.
func (s Snapshot) otherMaker() (lane ident.PublicKey) {
	if c := s.Info.Carried; c != nil && c.Lane != s.Maker() {
		return c.Lane
	}
	return lane
}

// author is the device that a snapshot comes from. Only maker is proved; the rest keeps apart what that has
// carried for different devices, one of which may be stolen and use another's host and paths.
type author struct {
	maker, other ident.PublicKey
	via          string
}

func (s Snapshot) author() author {
	a := author{maker: s.Maker(), other: s.otherMaker()}
	if c := s.Info.Carried; c != nil {
		a.via = c.Via
	}
	return a
}

// behind is empty for the maker's own snapshots.
func (a author) behind() string {
	if a.other.IsZero() {
		return a.via
	}
	return a.other.String() + a.via
}

// Original returns the ID that a snapshot has in common with all that were carried from it.
func (s Snapshot) Original() string {
	if from := s.Info.CarriedFrom(); from != "" {
		return cmp.Or(s.Info.Carried.First, from)
	}
	return s.ID()
}

// Rewrites returns how often files were taken out since the original.
func (s Snapshot) Rewrites() int64 {
	if s.Info.Carried == nil {
		return 0
	}
	return s.Info.Carried.Rewrites
}

// CarriedAs returns the description of a snapshot that is to be made of this one, which must come
// from a list: its time has to be known.
func (s Snapshot) CarriedAs(why snapshot.Reason) snapshot.Snapshot {
	c := snapshot.Carried{Why: why, From: s.ID(), Time: snapshot.TimeOf(s.When()), Lane: s.Maker(), Height: s.height(), Rewrites: s.Rewrites()}
	if s.Original() != c.From {
		c.First = s.Original()
	}
	if a := s.author(); s.own {
		c.Lane, c.Via = cmp.Or(a.other, c.Lane), a.via
	} else if behind := a.behind(); behind != "" {
		c.Via = Via(behind)
	}
	switch why {
	case snapshot.Rewritten:
		c.Rewrites++
	case snapshot.Copied:
		s.Info.PastLosses = snapshot.LastLosses(slices.Concat(s.Info.PastLosses, s.Info.Losses))
		s.Info.Losses, s.Info.Returned = nil, nil               // their acceptances stay behind
		if c.Height = 0; s.own && c.Lane == s.Link.Entry.Lane { // this machine has another key in the other vault
			c.Lane = ident.PublicKey{}
		}
	}
	s.Info.Carried = &c
	return s.Info
}

// Via returns the snapshot.Carried.Via that a second carrier gives to the device with this key, as text.
func Via(device string) string { return ident.SumRaw([]byte(device)).Hex() }

// height returns a snapshot's place in its Maker's lane; 0 if only its time tells.
func (s Snapshot) height() int64 {
	c := s.Info.Carried
	switch {
	case c == nil:
		return s.Link.Entry.Height
	case !s.otherMaker().IsZero():
		return 0
	case s.maker.IsZero():
		return min(c.Height, s.Link.Entry.Height)
	}
	return c.Height
}

// InOrder returns snapshots oldest first: by time, but those of one Maker by its lane, since clocks may
// have been wrong. A replacement follows its original.
//
// SPEC: A carried snapshot takes the place of its original if that is in the same lane, and otherwise
// the place of its time.
func InOrder(all []Snapshot) []Snapshot {
	out := slices.SortedFunc(slices.Values(all), byTime)
	placed, timed := map[ident.PublicKey][]Snapshot{}, map[ident.PublicKey][]Snapshot{}
	for _, s := range out {
		if s.Info.Carried != nil && s.height() == 0 {
			timed[s.Maker()] = append(timed[s.Maker()], s)
		} else {
			placed[s.Maker()] = append(placed[s.Maker()], s)
		}
	}
	for _, lane := range placed {
		slices.SortStableFunc(lane, func(a, b Snapshot) int { return cmp.Or(cmp.Compare(a.height(), b.height()), byVersion(a, b)) })
	}
	for i := len(out) - 1; i >= 0; i-- {
		lane, from := out[i].Maker(), placed
		if p, t := placed[lane], timed[lane]; len(p) == 0 || len(t) > 0 && byTime(t[len(t)-1], p[len(p)-1]) > 0 {
			from = timed
		}
		last := len(from[lane]) - 1
		out[i], from[lane] = from[lane][last], from[lane][:last]
	}
	return out
}

func byTime(a, b Snapshot) int {
	if c := a.When().Compare(b.When()); c != 0 {
		return c
	}
	return cmp.Or(cmp.Compare(a.Original(), b.Original()), byVersion(a, b))
}

// byVersion orders the snapshots of one original. Of those that are Preferred, the last is chosen.
func byVersion(a, b Snapshot) int {
	carriedAt := func(s Snapshot) int64 {
		if s.Info.Carried == nil {
			return 0
		}
		return s.Link.Entry.Height
	}
	return cmp.Or(cmp.Compare(a.Rewrites(), b.Rewrites()), cmp.Compare(carriedAt(a), carriedAt(b)), a.Link.CID.Compare(b.Link.CID))
}

// asOf leaves out the replacements that were made after a time, of snapshots that are still there as they
// were then. A rewind must also undo a rewrite that no one has approved.
func asOf(all []Snapshot, at time.Time) []Snapshot {
	ids, versions := map[string]bool{}, map[version]bool{}
	for _, s := range all {
		if s.Open && !s.Info.Partial && !s.CarriedAfter(at) {
			ids[s.ID()], versions[s.version()] = true, true
		}
	}
	return slices.DeleteFunc(all, func(s Snapshot) bool {
		return s.CarriedAfter(at) && (ids[s.Original()] || versions[s.version()])
	})
}

// CarriedAfter reports whether only its device's word dates a snapshot before a time. It is false for the zero time.
func (s Snapshot) CarriedAfter(at time.Time) bool {
	return s.Info.Carried != nil && !at.IsZero() && s.Link.Time.After(at)
}

// ReplacedBy returns the entries of those snapshots for which their Maker has a later, trusted one of the same original.
func ReplacedBy(all []Snapshot, trusted func(Snapshot) bool) map[ident.CID]bool {
	type slot struct {
		author   author
		original string
		partial  bool
	}
	taken, out := map[slot]bool{}, map[ident.CID]bool{}
	for _, s := range slices.Backward(InOrder(all)) {
		at := slot{s.author(), s.Original(), s.Info.Partial}
		out[s.Link.CID], taken[at] = taken[at], taken[at] || trusted(s)
	}
	return out
}
