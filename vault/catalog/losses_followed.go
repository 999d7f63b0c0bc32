package catalog

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/snapshot"
)

// This file holds which losses a snapshot follows. A machine begins another source when its paths change, or when
// it replaces a lost one. The snapshots of that source lack the lost files too, and do not list the loss.
//
// SPEC: A snapshot follows the losses that it lists, and those of the last earlier snapshot of each other source of its machine.

// knownLosses answers for many snapshots, and reads the vault once. It does so only when it is asked.
type knownLosses struct {
	cat *Catalog

	open     []Loss
	openErr  error
	hasOpen  bool
	all      []Snapshot
	hasAll   bool
	accepted map[sourceRef]Acceptance
	last     map[lossRef]Snapshot
	foreign  map[ident.CID]bool
}

// sourceRef names a source of one device.
type sourceRef struct {
	lane ident.PublicKey
	id   [16]byte
}

func (s Snapshot) sourceRef() sourceRef { return sourceRef{s.Link.Entry.Lane, s.Link.Entry.Source} }

type lossRef struct {
	sourceRef
	before string
}

// followedBy is Examiner.Losses. The losses of the machine's other sources may be in other paths.
func (k *knownLosses) followedBy(ctx context.Context, snap Snapshot) []Loss {
	listed := func(s Snapshot) []Loss { return k.listedBy(ctx, s) }
	if !k.hasOpen {
		k.open, k.openErr = k.cat.Losses(ctx)
		k.hasOpen = true
	}
	isElsewhere := func(l Loss) bool { return l.Newest.sourceRef() != snap.sourceRef() }
	if k.openErr == nil && !slices.ContainsFunc(k.open, isElsewhere) {
		return listed(snap)
	}
	isInherited := func(s Snapshot) bool {
		return k.cat.isRevoked(s) && !slices.ContainsFunc(k.open, func(l Loss) bool { return l.Newest.sourceRef() == s.sourceRef() })
	}
	return snap.LossesAmong(slices.DeleteFunc(slices.Clone(k.list(ctx)), isInherited), listed)
}

// list is Examiner.List. What fails here also fails the command.
func (k *knownLosses) list(ctx context.Context) []Snapshot {
	if !k.hasAll {
		all, _ := k.cat.Snapshots(ctx, Filter{})
		k.all, _ = k.cat.splitForeign(all)
		k.hasAll = true
	}
	return k.all
}

// listedBy returns the losses that a snapshot lists. In doubt a loss is open.
func (k *knownLosses) listedBy(ctx context.Context, snap Snapshot) []Loss {
	if len(snap.Info.Losses)+len(snap.Info.PastLosses) == 0 {
		return nil
	}
	if k.accepted == nil {
		k.accepted = map[sourceRef]Acceptance{}
		k.last = map[lossRef]Snapshot{}
		k.foreign, _ = k.cat.Foreign() // Losses has failed too then
	}
	source := snap.sourceRef()
	if _, isKnown := k.accepted[source]; !isKnown {
		k.accepted[source], _ = k.cat.Acceptance(ctx, source.lane, source.id)
	}
	isOpen := func(l snapshot.Loss) bool {
		mayWait := k.openErr != nil || k.foreign[snap.Link.CID] || slices.ContainsFunc(k.open, func(open Loss) bool { return open.IsAt(l) })
		return mayWait && !k.accepted[source].Covers(l)
	}
	return snap.ListedLosses(isOpen, func(before string) Snapshot {
		ref := lossRef{source, before}
		if _, isKnown := k.last[ref]; !isKnown {
			k.last[ref], _ = k.cat.VersionOf(ctx, source.lane, source.id, before) // a move or a rewrite may have given it another ID
		}
		return k.last[ref]
	})
}

// ListedLosses returns the losses during which a snapshot was made. Find returns the snapshot that a Loss.Before names.
//
// SPEC: A snapshot that was made during a loss keeps that flaw, however the loss ends.
func (s Snapshot) ListedLosses(isOpen func(snapshot.Loss) bool, find func(before string) Snapshot) (all []Loss) {
	for i, l := range slices.Concat(s.Info.Losses, s.Info.PastLosses) {
		if !slices.ContainsFunc(all, func(other Loss) bool { return other.Is(l) }) { // a move lists an open one twice
			all = append(all, Loss{Loss: l, Newest: s, Last: find(l.Before), Ended: i >= len(s.Info.Losses) || !isOpen(l)})
		}
	}
	return all
}

// LossesAmong is Examiner.Losses for a vault's snapshots, which come oldest first. Listed returns the ListedLosses of one.
func (s Snapshot) LossesAmong(all []Snapshot, listed func(Snapshot) []Loss) []Loss {
	followed := listed(s)
	for _, earlier := range s.forerunners(all) {
		for _, l := range listed(earlier) {
			if l.Ended || s.hasRegained(l.Loss, earlier) {
				continue
			}
			l.Newest, l.Elsewhere = s, &earlier
			followed = slices.DeleteFunc(followed, func(past Loss) bool { return past.Ended && past.Before == l.Before })
			followed = append(followed, l)
		}
	}
	return followed
}

// forerunners returns the last snapshot before this one of each other source of its machine, newest first. A host of
// another name counts if all its backups are older than the first of this one, which may have replaced it.
func (s Snapshot) forerunners(all []Snapshot) (found []Snapshot) {
	all = slices.DeleteFunc(slices.Clone(all), func(other Snapshot) bool { return !other.Open || other.Info.Partial })
	began := slices.IndexFunc(all, func(other Snapshot) bool { return other.Info.Host == s.Info.Host })
	goesOn := map[string]bool{}
	for _, other := range all[max(began, 0):] {
		goesOn[other.Info.Host] = other.Info.Host != s.Info.Host
	}
	seen := map[sourceRef]bool{s.sourceRef(): true}
	for _, other := range slices.Backward(all) {
		of := other.sourceRef()
		if seen[of] || goesOn[other.Info.Host] || other.When().After(s.When()) {
			continue
		}
		seen[of] = true
		found = append(found, other)
	}
	return found
}
