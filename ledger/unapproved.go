package ledger

import (
	"fmt"
	"slices"

	"holdfast/internal/ident"
)

// Unapproved lists how members and holders have changed since the newer base, by the owner's key
// alone. Any charter that guardians approve becomes the newer base and allows as much again, so they
// must be told.
func (c Chain) Unapproved() (all []string) {
	if c.IsZero() {
		return nil
	}
	base, now := c.Base(), c.Current()
	for _, m := range now.Members {
		if was, ok := base.Member(m.Operator); !ok || was.Node != m.Node {
			all = append(all, "a vote for "+m.Name)
		}
	}
	for _, m := range base.Members {
		if _, ok := now.Member(m.Operator); !ok {
			all = append(all, "no vote for "+m.Name)
		}
	}
	if n := len(slices.DeleteFunc(now.Holders(), base.Admits)); n > 0 {
		all = append(all, fmt.Sprintf("%d added to the operators that store data", n))
	}
	stayed := func(o ident.PublicKey) bool { return !c.wasRemoved(o) }
	if n := len(slices.DeleteFunc(base.Holders(), stayed)); n > 0 {
		all = append(all, fmt.Sprintf("%d removed from the operators that store data", n))
	}
	return all
}

// SeatedStrangers reports whether the owner's key alone has made an operator a member since the newer base,
// even if he is none any more. With f liars he makes f+1 witnesses, whose placements stay in the ledger.
func (c Chain) SeatedStrangers() bool { return len(c.last().base.strangers) > 0 }

// Liars returns how many members in force may lie if the owner's key is stolen. The word of one more is
// needed for whatever keeps people from looking. A quorum may have a single honest member then.
//
// SPEC: l is f plus the number of members whose operators are no members of the newer base.
func (c Chain) Liars() int {
	base, now := c.Base(), c.Current()
	liars := now.Faults()
	for _, m := range now.Members {
		if _, known := base.Member(m.Operator); !known {
			liars++
		}
	}
	return liars
}

// Strangers returns how many more than f that is.
func (c Chain) Strangers() int { return c.Liars() - c.Current().Faults() }

// wasRemoved reports whether the owner has removed a holder of the newer base since, even if it is admitted again.
func (c Chain) wasRemoved(operator ident.PublicKey) bool {
	return !listed(c.last().base.holders, operator)
}
