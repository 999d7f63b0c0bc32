package admission

import (
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p/followrpc"
)

// Removal is an operator that the network's list has removed, and that some following vault still uses.
type Removal struct {
	Key           ident.PublicKey `cbor:"key"`
	Name          string          `cbor:"name"`              // InList sets it
	Vaults        int             `cbor:"vaults"`            // that still use it
	NeedsNewcomer bool            `cbor:"newcomer"`          // some of them cannot do without it
	Needed        int             `cbor:"needed"`            // further votes, for the vault that lacks most
	Missing       []Operator      `cbor:"missing,omitempty"` // members of those that lack votes, which have not voted or do not answer
}

func removalsOf(circles []followrpc.Circle, reports []Report) (all []Removal) {
	for _, c := range circles {
		for _, key := range c.Removed {
			i := slices.IndexFunc(all, func(r Removal) bool { return r.Key == key })
			if i < 0 {
				i = len(all)
				all = append(all, Removal{Key: key})
			}
			all[i].count(c, reports)
		}
	}
	return all
}

// count adds the vaults of a circle that still uses the operator.
func (r *Removal) count(c followrpc.Circle, reports []Report) {
	r.Vaults += c.Vaults
	r.NeedsNewcomer = r.NeedsNewcomer || slices.Contains(c.Needed, r.Key)
	hasVoted := func(told Report) bool { return slices.Contains(told.Expelled, r.Key) }
	if needed, missing := tally(c, r.Key, reports, hasVoted, r.Missing); needed > 0 {
		r.Needed = max(r.Needed, needed)
		r.Missing = missing
	}
}

// Text says what the vaults wait for.
func (r Removal) Text() string {
	vaults := prose.Plural(r.Vaults, "vault")
	if r.Needed == 0 && !r.NeedsNewcomer {
		return fmt.Sprintf("%s is removed, and %s will let it go", r.Name, vaults)
	}
	text := fmt.Sprintf("%s is removed, but stays in %s", r.Name, vaults)
	if r.NeedsNewcomer {
		text += " until a newcomer can take its place"
	}
	if r.Needed > 0 {
		text += fmt.Sprintf("; its removal there needs %s; missing: %s", prose.Plural(r.Needed, "more vote"), Names(r.Missing))
	}
	return text
}

// Next is what the operators do; empty if the vaults need nothing more from them.
func (r Removal) Next() remedy.Remedy {
	switch {
	case r.Needed > 0:
		return remedy.Stepf("ask %s to run: %v", Names(r.Missing), remedy.Command{"network", "remove", r.Key.Short()})
	case r.NeedsNewcomer:
		return remedy.Stepf("unless a newcomer waits for admission, an operator invites one: %v", remedy.Command{"network", "invite", "NAME"})
	}
	return remedy.Remedy{}
}
