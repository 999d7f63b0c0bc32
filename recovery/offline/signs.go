package offline

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/catalog"
)

// Signs count what may be left of acknowledged snapshots that are newer than the chosen ones.
type Signs struct {
	Entries   int // that cannot be read, and that nothing else on the disks stands for
	Segments  int // that no entry names, that cannot be read, and that are not leftovers
	Snapshots int // that are passed over only for lack of an entry or a certificate
}

// Any reports whether the chosen snapshots may be outdated.
func (s Signs) Any() bool { return s != Signs{} }

// signs takes the newest snapshots of their sources that are not chosen.
func (v *Vault) signs(passed []Snapshot) Signs {
	signs := Signs{Entries: max(v.unaccounted(), v.absentBeforeHolds)}
	for _, s := range v.cfg.Unarrived {
		if !s.IsBucketCommit() {
			signs.Snapshots++
		}
	}
	// An interrupted backup leaves the same traces. But a quorum has the entry of an acknowledged one.
	if v.hasEveryLedger() {
		return signs
	}
	signs.Segments = v.suspect
	for _, s := range passed {
		mayCount := !s.Abandoned || s.Proof == NoEntry && !v.isLeftover(s.meta) || v.cfg.Offsite && s.IsDisplaced()
		if !s.Released && !v.released[tagOf(s.meta)] && mayCount {
			signs.Snapshots++
		}
	}
	return signs
}

// IsDisplaced reports whether a snapshot was certified, and a rival or a change of charter has taken its place.
// A copy gets only what was in the vault's history, so there this is a sign of a rollback, or of stolen vote keys.
func (s Snapshot) IsDisplaced() bool { return s.Abandoned && s.Proof == Certified }

// maybeUndone counts the released snapshots that would be chosen if their undos could be verified.
func (v *Vault) maybeUndone() (n int) {
	kept := v.where(func(s Snapshot) bool {
		return s.Open && s.counts() && !s.IsBucketCommit() && (!s.Released || s.MaybeUndone)
	})
	for _, snap := range catalog.HostsOf(kept).Snapshots() {
		if v.Describe(snap).MaybeUndone {
			n++
		}
	}
	return n
}

// hasEveryLedger reports whether the disks have the undamaged entries and the database of every member.
func (v *Vault) hasEveryLedger() bool {
	f := v.Findings
	if f.Members == 0 || f.BrokenChain || f.Damaged > 0 || f.Ledgers < f.Members {
		return false
	}
	nodes := map[ident.PublicKey]bool{}
	for volume := range v.databases {
		nodes[volume.Node] = true
	}
	return !slices.ContainsFunc(v.charters.chain.Current().Members, func(m ledger.Member) bool { return !nodes[m.Node] })
}

// unaccounted counts the unreadable entries that may be of a snapshot which was not found in another way.
func (v *Vault) unaccounted() int {
	n := len(slices.DeleteFunc(slices.Clone(v.damaged), func(id ident.CID) bool {
		return v.unneeded[id] || slices.Contains(v.charters.entries, id)
	}))
	return max(0, n-v.spareOrphans()-v.spareEnrolments())
}

// spareOrphans counts the snapshots without an entry that may stand for an unreadable one, because no
// absent or bodiless entry of their lane claims them.
func (v *Vault) spareOrphans() (n int) {
	spare := map[ident.PublicKey]int{}
	for _, s := range v.Snapshots {
		if s.Proof == NoEntry && s.counts() && !v.released[tagOf(s.meta)] {
			spare[s.Link.Entry.Lane]++
		}
	}
	for _, e := range v.entries {
		if spare[e.Lane] <= 0 {
			continue
		}
		if !e.meta.Defined() && !e.isHold() {
			spare[e.Lane]--
		}
		if e.Prev.Defined() && v.entries[e.Prev] == nil && !v.unneeded[e.Prev] && !slices.Contains(v.damaged, e.Prev) {
			spare[e.Lane]--
		}
	}
	for _, count := range spare {
		n += max(0, count)
	}
	return n
}

// spareEnrolments counts the lost enrolments, less the unreadable entries that are already known to be harmless.
func (v *Vault) spareEnrolments() (n int) {
	for _, d := range v.devices {
		if d.known && d.issued == 0 {
			n++
		}
	}
	for _, id := range v.damaged {
		if v.unneeded[id] {
			n--
		}
	}
	return max(0, n)
}
