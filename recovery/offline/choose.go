package offline

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
)

// Choice is what a recovery restores if no snapshot is named.
type Choice struct {
	catalog.AllHosts
	// Deleted says that all snapshots were released, and the newest of these are chosen.
	Deleted bool
	// Passed are snapshots that would be the newest of their sources, but are released, abandoned or of a
	// revoked device, and can still be opened.
	Passed []Snapshot
	// Lost are snapshots that may be the newest of their sources, and of which only the entry's head is left.
	Lost []Snapshot
	// AfterGap are snapshots whose entries follow one that no disk has. That may be the newest of another source.
	AfterGap []Snapshot
	// Newer are the other signs that the chosen snapshots are not the newest.
	Newer Signs
	// MaybeDeleted says that a deletion cannot be traced to its snapshots, which may be among the chosen ones.
	MaybeDeleted bool
}

// Narrow makes every later choice one among the snapshots of a filter's hosts, up to its time.
func (v *Vault) Narrow(f catalog.Filter) { v.wanted = f }

// isWanted is true for a snapshot that cannot be opened, unless its time is known to be later.
func (v *Vault) isWanted(s Snapshot) bool {
	return len(catalog.Matching([]catalog.Snapshot{s.Snapshot}, v.wanted)) > 0
}

// Newest chooses the newest complete snapshot of every host and source.
func (v *Vault) Newest(ctx context.Context) (c Choice, err error) {
	c = v.choose()
	src := v.Read(nil)
	defer src.Close()
	c.Passed = slices.DeleteFunc(c.Passed, func(s Snapshot) bool {
		_, err := src.Reader.Tree(ctx, s.Info.Root)
		return err != nil
	})
	return c, ctx.Err()
}

// Latest chooses the newest complete snapshot that matches a filter, and reads no segment. The Choice is that of Newest,
// except that Passed has the later snapshots that may hold the filter's path, whether or not they can be opened.
func (v *Vault) Latest(f catalog.Filter) (Snapshot, Choice, error) {
	c := v.choose()
	kept := v.Kept()
	snap, err := catalog.LatestOf(kept, f)
	if err != nil {
		return Snapshot{}, c, err
	}
	c.Passed = slices.DeleteFunc(c.Passed, func(s Snapshot) bool { return !s.When().After(snap.When()) || !s.MayHold(f.Holds) })
	latest := v.Describe(snap)
	latest.Previous = previousOf(snap, kept)
	return latest, c, nil
}

// previousOf returns the catalog.Snapshot.Previous of one of some snapshots.
func previousOf(snap catalog.Snapshot, all []catalog.Snapshot) (previous ident.CID) {
	own, height := snap.Link.Entry, int64(0)
	for _, s := range all {
		e := s.Link.Entry
		isBackup := s.Open && s.Info.Carried == nil && !s.Info.Partial
		isEarlier := e.Lane == own.Lane && e.Source == own.Source && e.Height < own.Height
		precedes := snap.Info.Carried == nil && isBackup && isEarlier
		if precedes && e.Height > height {
			previous, height = s.Link.CID, e.Height
		}
	}
	return previous
}

// Kept returns the snapshots and objects that a recovery may take unasked, oldest first.
func (v *Vault) Kept() []catalog.Snapshot {
	allDeleted := v.allDeleted()
	kept := v.where(func(s Snapshot) bool { return s.isBackup() && s.Released == allDeleted && !s.bodiless() })
	return catalog.Matching(kept, v.wanted)
}

func (v *Vault) allDeleted() bool {
	return !slices.ContainsFunc(v.Snapshots, func(s Snapshot) bool { return s.isBackup() && !s.Released }) &&
		slices.ContainsFunc(v.Snapshots, Snapshot.isBackup)
}

func (s Snapshot) isBackup() bool { return s.counts() && !s.isRecord() }

func (v *Vault) choose() (c Choice) {
	c.Deleted, c.AllHosts = v.allDeleted(), catalog.HostsOf(v.Kept())
	counts := func(s Snapshot) bool { return s.isBackup() && s.Released == c.Deleted && v.isWanted(s) }
	readable := v.where(func(s Snapshot) bool { return s.Open && !s.IsBucketCommit() && !s.Branch.Defined() })
	others := catalog.HostsOf(catalog.Matching(readable, v.wanted))
	for _, other := range slices.Concat(others.Snapshots(), v.newestElsewhere()) {
		if s := v.Describe(other); !counts(s) && v.isWanted(s) {
			c.Passed = append(c.Passed, s)
		}
	}
	for _, s := range v.Snapshots {
		if counts(s) && s.bodiless() && !slices.ContainsFunc(v.Snapshots, func(later Snapshot) bool { return counts(later) && later.replaces(s) }) {
			c.Lost = append(c.Lost, s)
		}
		if s.counts() && s.gap > 0 {
			c.AfterGap = append(c.AfterGap, s)
		}
	}
	c.Newer = v.signs(c.Passed)
	if !c.Deleted {
		c.Newer.Snapshots += v.maybeUndone()
		c.MaybeDeleted = v.unreadDeletions > 0 || len(v.released) > 0 &&
			slices.ContainsFunc(c.Snapshots(), func(s catalog.Snapshot) bool { return v.Describe(s).Proof == NoEntry })
	}
	return c
}

func (s Snapshot) counts() bool { return !s.Abandoned && !s.Revoked }

// IsTagRecord reports whether it only changes tags. Records are among the snapshots, to account for their heights.
func (s Snapshot) IsTagRecord() bool {
	return s.Link.IsTagRecord() || s.Proof == NoEntry && len(s.Info.Retag) > 0
}

func (s Snapshot) isRecord() bool { return s.IsTagRecord() || s.IsBucketCommit() }

// Listed returns the snapshots without the tag records and bucket commits.
func (v *Vault) Listed() []Snapshot {
	return slices.DeleteFunc(slices.Clone(v.Snapshots), Snapshot.isRecord)
}

// replaces reports whether s is a later complete snapshot of the same source, by their entries.
func (s Snapshot) replaces(old Snapshot) bool {
	a, b := s.Link.Entry, old.Link.Entry
	if c := s.Info.Carried; c != nil {
		if s.Original() == old.ID() {
			return c.Rewrites == 0 // a rewrite lacks files whose deletion has not passed
		}
		if !c.Lane.IsZero() {
			return false
		}
		a.Height = c.Height
	}
	return a.Lane == b.Lane && a.Source == b.Source && a.Height > b.Height && !s.Info.Partial
}

func (v *Vault) where(keep func(Snapshot) bool) (out []catalog.Snapshot) {
	for _, s := range v.Snapshots {
		if keep(s) {
			s.Forgotten = s.Released && !s.MaybeUndone
			out = append(out, s.Snapshot)
		}
	}
	return out
}

// Describe returns what is known of one of the vault's snapshots.
func (v *Vault) Describe(snap catalog.Snapshot) Snapshot {
	return v.Snapshots[v.byID[snap.Link.CID]]
}

// Named finds a snapshot by the beginning of its ID, whatever its state.
func (v *Vault) Named(ref string) (Snapshot, error) {
	snap, err := catalog.Named(v.where(func(s Snapshot) bool { return !s.IsBucketCommit() }), ref)
	if err != nil {
		return Snapshot{}, err
	}
	return v.Describe(snap), nil
}

// Objects returns the snapshots of put, oldest first, except those that are surely deleted or were never acknowledged.
// A doubt about one is no reason to leave it out, since an object's CID proves its content.
func (v *Vault) Objects() []catalog.Snapshot {
	return v.where(func(s Snapshot) bool {
		failed := s.Abandoned && (s.Proof != NoEntry || v.isLeftover(s.meta))
		return s.Kind() == datakind.Objects && !failed && (!s.Released || s.MaybeUndone)
	})
}
