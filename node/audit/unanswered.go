package audit

import (
	"slices"

	"holdfast/p2p/shardrpc"
)

// This file holds the rule that neither an outage nor a refusal cancels a challenge. A holder could
// otherwise be busy or fall silent whenever it is asked for a shard that it has dropped, and end
// each silence by answering a probe or the audit of another vault.
//
// SPEC: Challenges that a holder misses or refuses are repeated in the next round. If it misses
// them again although it has served in between, it counts as a holder that answers and proves nothing

// unanswered is what a holder has missed in one vault. It is kept in memory only.
type unanswered struct {
	picks  []pick // the oldest first, no more than one request takes
	served int64  // reach.served when it last missed them
}

// challenges returns the groups to ask for: first those that the holder has missed.
func (w *visit) challenges() []pick {
	old := slices.DeleteFunc(slices.Clone(w.owed), func(p pick) bool { return !Holds(w.vault.Map, w.at.node, p.Shard) })
	var fresh []pick
	for _, p := range slices.Concat(w.stock.picks, w.stock.spread) {
		if i := slices.IndexFunc(old, p.same); i >= 0 {
			old[i] = p // drawn anew, so its proof counts
		} else {
			fresh = append(fresh, p)
		}
	}
	return append(old, fresh...)
}

// missed returns those of some challenges for which the holder has given no result.
func (w *visit) missed(picks []pick) []pick {
	told := slices.Concat(w.denied, w.lied)
	picks = slices.DeleteFunc(picks, func(p pick) bool {
		// A word about another group of the shard is none: the proof of that group would end the finding.
		return slices.Contains(w.proofs, p) || slices.Contains(w.failed, p) && slices.Contains(told, p.Shard)
	})
	return picks[:min(len(picks), shardrpc.MaxChallenges)]
}

// refusedAgain returns the owed challenges that a holder has refused while it answered others. It
// could else have requests halved and refuse just what it has dropped, which would never be missing.
func (w *visit) refusedAgain() []pick {
	if w.spoke != something {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(w.owed), func(p pick) bool { return !slices.ContainsFunc(w.declined, p.same) })
}

// heard takes in what a holder has missed in a round, and returns what its answers count as.
func (u *unanswered) heard(s said, missed []pick, served int64) said {
	if s == unasked && len(missed) > 0 && len(u.picks) > 0 && served != u.served {
		s = nothing
	}
	*u = unanswered{missed, served}
	return s
}
