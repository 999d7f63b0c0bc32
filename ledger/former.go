package ledger

import (
	"slices"
	"time"

	"holdfast/internal/ident"
)

// Former returns the members whom successors that came into force after a time have left out, by
// their nodes. Where no more than f of a charter are gone the others know what those knew.
func (c Chain) Former(after time.Time) (out []Member) {
	now, seen := c.Current(), map[ident.PublicKey]bool{}
	for i := len(c.steps) - 1; i > 0 && c.steps[i].since.After(after); i-- {
		before := c.steps[i-1].charter
		var gone []Member
		for _, m := range before.Members {
			if _, stays := now.MemberByNode(m.Node); !stays {
				gone = append(gone, m)
			}
		}
		for _, m := range gone {
			if len(gone) > before.Faults() && !seen[m.Node] {
				seen[m.Node], out = true, append(out, m)
			}
		}
	}
	return out
}

// HasFormerHolders reports whether an operator that was admitted once is so no more. Placements may still name him.
func (c Chain) HasFormerHolders() bool {
	now := c.Current()
	return slices.ContainsFunc(c.steps, func(s step) bool {
		return slices.ContainsFunc(s.charter.Holders(), func(o ident.PublicKey) bool { return !now.Admits(o) })
	})
}
