package charters

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
)

// NeedsGuardians follows the name of a change that a vault refuses.
func NeedsGuardians() remedy.Remedy { return needsGuardians() }

func needsGuardians(flagsOfMove ...string) remedy.Remedy {
	return remedy.Stepf("needs guardians, and this vault has none: begin with %v, or get a new vault with %v",
		remedy.Command{"guardian", "invite", "NAME"}, remedy.Command{"vault", "move"}.With(flagsOfMove...))
}

// refuses reports whether a vault could never make a change as it is, even after a wait.
func refuses(chain ledger.Chain, now time.Time, change func(next *ledger.Charter)) bool {
	return judge(chain, now, change).Check() != nil
}

// judge says what a change would wait for.
func judge(chain ledger.Chain, now time.Time, change func(next *ledger.Charter)) ledger.Waiting {
	next := chain.Current()
	next.Prev = next.CID()
	next.Number++
	next.Vault = chain.ID()
	next.Members = slices.Clone(next.Members)
	next.Admitted = slices.Clone(next.Admitted)
	change(&next)
	return chain.Waiting(next, now)
}

// RefusesReplacement reports whether a vault could never give the seats of some nodes to new operators. Without
// any of its members among them, it judges the replacement of one.
func RefusesReplacement(chain ledger.Chain, nodes []ident.PublicKey, now time.Time) bool {
	named := func(m ledger.Member) bool { return slices.Contains(nodes, m.Node) }
	return refuses(chain, now, func(next *ledger.Charter) {
		anyOne := !slices.ContainsFunc(next.Members, named)
		for i, m := range next.Members {
			if named(m) || i == 0 && anyOne {
				stranger := ident.NewPrivateKey([32]byte{byte(i)}).Public()
				next.Members[i] = ledger.Member{Operator: stranger, Name: m.Name, Node: stranger, Vote: m.Vote, Zone: m.Zone}
			}
		}
		slices.SortFunc(next.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	})
}

// TurnOnExpiry says how a vault without automatic expiry gets it.
func TurnOnExpiry(ch ledger.Charter) remedy.Remedy {
	next := ch
	next.Expiry.After = 30 * 24 * 60 * 60
	if _, err := ledger.CheckLowering(ch, ch, next); err != nil {
		return remedy.Stepf("turning it on %v", needsGuardians("--expiry-after", "30d"))
	}
	return remedy.Stepf("to ask the guardians to turn it on: %v", remedy.Command{"vault", "change", "--expiry-after", "30d", "--phrase-file", "KIT"})
}
