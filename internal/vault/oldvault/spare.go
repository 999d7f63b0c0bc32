package oldvault

import (
	"slices"
	"time"

	"holdfast/internal/format/prose"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/internal/vault/offsite/destination"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// This file holds the rule of when an old vault may be given up.

// Carried says how much of the old vault the new one has.
type Carried struct {
	Entries int64     `json:"entries"`         // that the old vault's devices had made
	Newest  time.Time `json:"newest,omitzero"` // when the last of these was certified; zero if that is not known
	Proven  bool      `json:"proven"`          // the old vault has no data that the move could not see
	Whole   bool      `json:"whole"`           // all of its data was read back from the new vault
	NoRoom  bool      `json:"no_room"`         // some has stayed behind for lack of room

	LacksStates bool `json:"lacks_states,omitempty"` // held states of buckets have stayed behind
}

// LateExcept ends a sentence which says that vault move --late carries what has stayed behind.
func (c Carried) LateExcept() string {
	return prose.Mark(c.LacksStates, ", except the held states of buckets")
}

// Entries returns how many entries the devices of a vault have made, as of the last Sync.
func Entries(rep *replica.Replica) (n int64) {
	for _, lane := range rep.DeviceLanes() {
		n += rep.History.Height(lane)
	}
	return n
}

// IsSpare reports whether nothing exists only in the old vault, whose devices have made so many entries by now.
//
// SPEC: The eviction is named only once everything is read back from the new vault, or is in a complete copy.
func (m Move) IsSpare(h local.Home, entries int64) bool {
	c := m.Carried
	if c == nil || !c.Proven || entries > c.Entries {
		return false
	}
	return c.Whole || slices.ContainsFunc(copiesOf(h, m), c.isIn)
}

func (c Carried) isIn(kept destination.Copy) bool {
	isCurrent := !c.Newest.IsZero() && !kept.Complete.Before(c.Newest)
	return isCurrent && !kept.LacksWrites() && kept.Harm == destination.Harm{}
}

// copiesOf returns the off-site copies of the old vault, also those whose destinations have followed the new one.
func copiesOf(h local.Home, m Move) (all []destination.Copy) {
	names, _ := h.Names() // a folder that cannot be listed proves no copy
	for _, name := range names {
		p, err := h.Load(name)
		if err != nil {
			continue
		}
		records, _ := destination.Open(h, p).List() // nor does a damaged record
		for _, r := range records {
			all = append(all, lasting(r)...)
		}
	}
	return slices.DeleteFunc(all, func(c destination.Copy) bool { return c.Vault != m.Old })
}

// lasting returns the copies at a destination that can be relied on.
//
// SPEC: The copy of a former vault at a friend does not count, because nothing renews its locks.
func lasting(r destination.Record) []destination.Copy {
	switch {
	case r.Failure.Cause == destination.Gone || !r.Ends.IsZero():
		return nil
	case r.Address.IsFriend():
		return []destination.Copy{r.Copy}
	}
	return []destination.Copy{r.Copy, r.Former}
}

// Evict is the kind of Eviction.
const Evict remedy.Kind = "evict_old_vault"

// Eviction returns the step that gives the space of a vault without a quorum back. It is only for one that IsSpare.
func Eviction(old ident.CID) remedy.Remedy {
	return remedy.Remedy{
		Kind: Evict, Destroys: true, Command: remedy.Command{"node", "evict", old.String()},
		Text: "wait until the new vault is safe, and ask each operator of the old vault to run this; holdfast 1.5 takes several IDs",
	}
}
