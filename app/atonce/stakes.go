package atonce

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/app/space"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
)

// This file holds what a person is shown before a deletion without undo.
//
// Before a command asks, it shows the sources of what goes, their holds, the open sudden losses that they could undo, and the bytes that it frees.

// stakes are the sentences about what a deletion ends.
type stakes struct {
	facts    []string
	warnings remedy.Plan
}

func (k *stakes) warn(format string, args ...any) {
	k.warnings = append(k.warnings, remedy.Stepf(format, args...))
}

func (r Request) show(k stakes) {
	for _, text := range k.facts {
		r.say("%s", text)
	}
	for _, text := range k.warnings {
		r.Events(Warning{text})
	}
}

// weigh finds the stakes of a deletion. What cannot be found out is said, and does not stop it: the store may be full.
func (d *Deletion) weigh(ctx context.Context, s *vault.Session) {
	if len(d.Going) == 0 {
		return
	}
	going := d.entries()
	d.stakes.addSources(ctx, s, *d, going)
	d.stakes.addHolds(s, *d)
	d.stakes.addEndedLosses(ctx, s, going)
	d.addFreed(ctx, s)
}

func (k *stakes) addEndedLosses(ctx context.Context, s *vault.Session, going map[ident.CID]bool) {
	k.addLosses(ctx, s, func(l catalog.Loss) (string, bool) { return l.Last.ID(), going[l.Last.Link.CID] })
}

func (d Deletion) entries() map[ident.CID]bool {
	all := map[ident.CID]bool{}
	for _, snap := range d.Going {
		all[snap.Link.CID] = true
	}
	return all
}

func entriesOf(trash []requests.Trashed) map[ident.CID]bool {
	all := map[ident.CID]bool{}
	for _, t := range trash {
		all[t.Entry] = true
	}
	return all
}

func (d *Deletion) addFreed(ctx context.Context, s *vault.Session) {
	freed, err := space.FreedBy(ctx, s.Replica, d.entries(), entriesOf(s.Requests.Trash().List(ctx)))
	if err != nil {
		d.stakes.warn("the space that this frees is not known: %v", err)
		return
	}
	d.freed = freed
	d.stakes.facts = append(d.stakes.facts, "deleting "+prose.Plural(len(d.Going), d.Noun)+" frees about "+prose.FormatSize(freed)+" on the disks")
}

// sourceOf names what a snapshot is a backup of.
func sourceOf(snap catalog.Snapshot) string {
	if !snap.Open {
		return "a source of " + visible.Text(snap.Device) + " that this machine cannot read"
	}
	return visible.Text(prose.Some(snap.Names()) + prose.Mark(snap.Info.Host != "", " on "+snap.Info.Host))
}

// addSources also says how many complete snapshots each source keeps. The command names the commits of buckets itself.
func (k *stakes) addSources(ctx context.Context, s *vault.Session, d Deletion, going map[ident.CID]bool) {
	if d.Going[0].Link.IsBucketCommit() {
		k.facts = append(k.facts, "the commits are earlier states of all buckets; the present state stays")
		return
	}
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{})
	if err != nil {
		k.warn("the snapshots that stay cannot be listed: %v", err)
		return
	}
	goes, stays, ends := map[string]int{}, map[string]int{}, map[string]bool{}
	for _, snap := range all {
		if going[snap.Link.CID] {
			goes[sourceOf(snap)]++
			ends[sourceOf(snap)] = ends[sourceOf(snap)] || !snap.Info.Partial
		} else if !snap.Info.Partial {
			stays[sourceOf(snap)]++
		}
	}
	for _, source := range slices.Sorted(maps.Keys(goes)) {
		k.facts = append(k.facts, fmt.Sprintf("%s loses %s, and keeps %s", source, prose.Plural(goes[source], d.Noun), prose.Plural(stays[source], "snapshot")))
		if stays[source] == 0 && ends[source] {
			k.warn("no backup of %s will be left", source)
		}
	}
}

func (k *stakes) addHolds(s *vault.Session, d Deletion) {
	kept, held := s.Replica.History.Kept(), 0
	var last time.Time
	for _, snap := range d.Going {
		until := ledger.Time(kept[snap.Link.CID].Until)
		if !until.After(s.Replica.Options.Now()) {
			continue
		}
		if held++; held <= MostListed {
			k.warn("%s %.8s is held until %s; deleting it ends that hold", d.Noun, snap.ID(), typed.FormatTime(until))
		} else {
			last = later(last, until)
		}
	}
	if more := held - MostListed; more > 0 {
		k.warn("%d more are held, the last of them until %s", more, typed.FormatTime(last))
	}
}

// addLosses takes a function that names the snapshot from before a loss, and reports whether it goes.
func (k *stakes) addLosses(ctx context.Context, s *vault.Session, ends func(catalog.Loss) (id string, goes bool)) {
	losses, err := backuprun.Losses(ctx, s)
	if err != nil {
		k.warn("it is not known whether this concerns a sudden loss: %v", err)
	}
	for _, l := range losses {
		if id, goes := ends(l); goes {
			k.warn("snapshot %.8s is the last from before a sudden loss in %s, and may have the only copy of the lost files; see %v",
				id, sourceOf(l.Newest), remedy.Command{"loss", "list"})
		}
	}
}
