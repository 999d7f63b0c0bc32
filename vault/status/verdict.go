package status

import (
	"slices"

	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// Verdict answers whether a vault is safe, and if it is not, says what is worst. It is
// decided here alone: texts, JSON and exit codes of status, check and whatif follow it.
type Verdict string

// The verdicts, from the worst to the best.
const (
	VerdictDeleted   Verdict = "deleted"      // every snapshot was deleted
	VerdictLost      Verdict = "lost"         // segments cannot be rebuilt from what is shown
	VerdictWrong     Verdict = "wrong"        // something that is stored does not verify, or cannot be opened
	VerdictCutOff    Verdict = "out_of_reach" // an imagined loss would cut segments off with their holders' relays, and destroy none
	VerdictDoubtful  Verdict = "doubtful"     // segments can be rebuilt only with what doubted holders list and may not have
	VerdictMissing   Verdict = "missing"      // every byte can be read, shards are missing, and the margin is not safe without them
	VerdictUnknown   Verdict = "unknown"      // what is known is whole, and newer snapshots or writes may exist
	VerdictNoBackups Verdict = "no_backups"   // what is stored is whole, and no more can be added
	VerdictReduced   Verdict = "reduced"      // shards are missing, and the margin is safe all the same
	VerdictEmpty     Verdict = "empty"        // nothing was ever stored
	VerdictSafe      Verdict = "safe"         // every shard is there, the newest snapshot is known, and the next backup is possible
)

// Safe reports whether every byte is safe. While an operator is away the others bring back
// what it held, and it is no alarm as long as the margin lasts. A new vault has nothing to
// lose.
func (v Verdict) Safe() bool {
	return v == VerdictSafe || v == VerdictReduced || v == VerdictEmpty
}

// SafeMargin reports whether a vault's margin is safe if so many more operators may fail: as
// many as members ask of every new segment. A vault with a store must also have no disk in
// Places.Exposed. Both hold for status, check and whatif, and for the exit code of a backup.
func SafeMargin(ch ledger.Charter, mayFail int) bool { return mayFail >= ch.Away() }

// Findings are what a verdict rests on.
type Findings struct {
	Deleted   bool  // every snapshot was deleted
	Segments  int   // that there are
	Shards    int64 // that there have to be
	Lost      int   // of these, that too few shards are shown of
	Doubtful  int   // and those that are enough only if doubted holders have what they list
	CutOff    int   // and those that are enough only with nodes that have no relay left
	Missing   int64 // shards that are not shown, or not proved
	Margin    bool  // it is safe, without what is missing or doubtful
	Wrong     int   // things that do not verify, or cannot be opened
	Freshness ledger.Freshness
	Doubt     error // why data may exist that was not judged; Freshness is unknown exactly if it is set
	Accepts   bool  // enough members vote for a new entry, and enough holders have room
}

// Doubting returns the findings with a reason why some data was not judged, unless that is nil. The first reason stays.
func (f Findings) Doubting(why error) Findings {
	if why != nil && f.Doubt == nil {
		f.Doubt, f.Freshness = why, ledger.FreshUnknown
	}
	return f
}

// Verdict is the one place that decides.
func (f Findings) Verdict() Verdict {
	switch {
	case f.Deleted:
		return VerdictDeleted
	case f.Lost > 0:
		return VerdictLost
	case f.Wrong > 0:
		return VerdictWrong
	case f.CutOff > 0:
		return VerdictCutOff
	case f.Doubtful > 0:
		return VerdictDoubtful
	case f.Missing > 0 && f.Margin && f.Accepts && f.Freshness != ledger.FreshUnknown:
		return VerdictReduced
	case f.Missing > 0:
		return VerdictMissing
	case f.Freshness == ledger.FreshUnknown:
		return VerdictUnknown
	case !f.Accepts:
		return VerdictNoBackups
	case f.Segments > 0:
		return VerdictSafe
	}
	return VerdictEmpty
}

// Findings are what the holders have shown, and how sure it is that the newest snapshot is
// known.
func (st Status) Findings(standing poll.Standing) Findings {
	r, mayFail := st.Report, st.Withstands
	if st.Whole() { // no repair changes what relays take off
		mayFail = st.Durable()
	}
	return st.withBuckets(Findings{
		Deleted: st.allDeleted(standing), Segments: r.Segments, Shards: r.Shards, Lost: r.LostCount, Doubtful: st.Doubtful, Missing: r.Shards - r.Live, Margin: st.MarginSafe(mayFail) && !st.exposed(),
		CutOff: st.Reach.Segments, Freshness: standing.Freshness, Accepts: st.AcceptsBackups(),
	}).Doubting(standing.Enough()).Doubting(st.BucketDoubt())
}

// BucketDoubt says why the newest writes to the buckets weigh on the verdict; nil if they do not. A key that the device
// lacks does weigh, since a person can bring it.
//
// SPEC: A device raises no alarm about what its rights hide from it.
func (st Status) BucketDoubt() error {
	if b := st.Buckets; st.OwnPart && b != nil && b.Blind && !b.LacksKey {
		return nil
	}
	return st.Buckets.Doubt()
}

// MarginSafe is SafeMargin for the charter that the status was made under.
func (st Status) MarginSafe(mayFail int) bool { return SafeMargin(st.charter, mayFail) }

// Away names the operators of holders that do not answer. Stuck says that the charter admits too few
// others to take over what they held, so repair cannot finish without them.
func (st Status) Away(ch ledger.Charter) (away []string, stuck bool) {
	able := ch.Operators()
	for _, h := range st.Holders {
		if h.Err == nil || slices.Contains(away, h.Name) {
			continue
		}
		away = append(away, h.Name)
		hasOtherNode := slices.ContainsFunc(st.Holders, func(o HolderStatus) bool { return o.Operator == h.Operator && o.Err == nil })
		if ch.Admits(h.Operator) && !hasOtherNode {
			able--
		}
	}
	return away, len(away) > 0 && able < ch.Coded().N && ch.Roster.IsZero()
}
