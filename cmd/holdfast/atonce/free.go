package atonce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/node/order"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/requests"
)

// Waste is what takes space in a store, and belongs to no finished backup.
type Waste struct {
	order.Report
	Trashed     []requests.Trashed // the deletions that can still be undone
	Checkpoints Deletion           // of unfinished backups

	sources map[ident.CID]string // of the snapshots in the trash
	stakes  stakes
	running []string // the other machines for whose backups the leftovers and checkpoints stay
}

// FindWaste changes nothing.
func FindWaste(ctx context.Context, a *cli.App, s *vault.Session) (w Waste, err error) {
	store, err := thisstore.Of(a)
	if err != nil {
		return w, err
	}
	if w.Report, err = store.Obey(ctx, s.Replica.Vault()); err != nil {
		return w, Explain(err)
	}
	w.Trashed = s.Requests.Trash().List(ctx)
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{Also: entriesOf(w.Trashed)})
	if err != nil {
		return w, err
	}
	w.weighTrash(ctx, s, all)
	kept := s.Replica.History.Kept()
	checkpoints := slices.DeleteFunc(all, func(snap catalog.Snapshot) bool {
		isHeld := kept[snap.Link.CID].Until > s.Replica.Options.Now().UnixMilli()
		isCheckpoint := snap.Open && snap.Info.Partial
		return !isCheckpoint || isHeld || snap.Forgotten
	})
	if w.running, err = runningElsewhere(ctx, store, s, checkpoints); err != nil || len(w.running) > 0 {
		w.Leftovers = 0
		return w, err
	}
	w.Checkpoints, err = Plan(ctx, s, "checkpoint", checkpoints)
	return w, err
}

// weighTrash takes all snapshots, with those in the trash.
func (w *Waste) weighTrash(ctx context.Context, s *vault.Session, all []catalog.Snapshot) {
	w.sources = map[ident.CID]string{}
	ids := map[string]bool{}
	for _, snap := range all {
		if snap.Forgotten {
			w.sources[snap.Link.CID], ids[snap.ID()] = sourceOf(snap), true
		}
	}
	if len(ids) > 0 {
		w.stakes.addLosses(ctx, s, func(l catalog.Loss) (string, bool) { return l.Before, ids[l.Before] })
	}
}

// IsEmpty reports whether there is nothing to free.
func (w Waste) IsEmpty() bool {
	return len(w.Waiting)+len(w.Checkpoints.Going) == 0 && w.Leftovers == 0
}

// wasteMessage is printed by store free, before it changes anything.
type wasteMessage struct {
	Trash       int64    `json:"trash_bytes"`    // on all disks together
	Leftovers   int64    `json:"leftover_bytes"` // of backups that have failed
	Trashed     []string `json:"trashed"`        // the IDs of the snapshots and bucket commits in the trash
	Checkpoints []string `json:"checkpoints"`    // the IDs of the partial snapshots that go
}

func (wasteMessage) MessageType() string { return "store_waste" }

// mostListed is how many snapshots of the trash are named.
const mostListed = 10

// Print shows what Free would erase.
func (w Waste) Print(a *cli.App) {
	m := wasteMessage{Trash: w.Trash, Leftovers: w.Leftovers, Trashed: []string{}, Checkpoints: []string{}}
	for _, t := range w.Trashed {
		m.Trashed = append(m.Trashed, t.Entry.Hex())
	}
	for _, snap := range w.Checkpoints.Going {
		m.Checkpoints = append(m.Checkpoints, snap.ID())
	}
	defer w.stakes.show(a)
	if a.JSON {
		a.Emit(m)
		return
	}
	a.Printf("trash: %s\n", prose.FormatSize(w.Trash))
	for _, t := range w.Trashed[:min(len(w.Trashed), mostListed)] {
		source := w.sources[t.Entry]
		a.Printf("  %.8s  deleted %s%s\n", t.Entry.Hex(), typed.FormatTime(t.At), prose.Mark(source != "", "  "+prose.Cut(source, 38)))
	}
	if more := len(w.Trashed) - mostListed; more > 0 {
		a.Printf("  and %d more, which %v shows\n", more, remedy.Command{"trash", "list"})
	}
	if len(w.running) == 0 {
		a.Printf("leftovers of failed backups: %s\n", prose.FormatSize(w.Leftovers))
	}
	if len(m.Checkpoints) > 0 {
		a.Printf("checkpoints of unfinished backups, with the files that only they have:\n")
	}
	for _, snap := range w.Checkpoints.Going {
		a.Printf("  %.8s  %s  %s\n", snap.ID(), typed.FormatTime(snap.When()), prose.Cut(prose.OneLine(prose.Some(snap.Names())), 44))
	}
	if w.Checkpoints.Staying > 0 {
		a.Say("%s", w.Checkpoints.stayingText())
	}
}

// Free asks, and erases the waste that has been shown.
func (o *Owner) Free(ctx context.Context, s *vault.Session, w Waste) error {
	w.Checkpoints.Staying = 0 // Print has named them
	w.Checkpoints.Announce(o.app)
	if len(w.Checkpoints.Going) == 0 && len(w.Waiting) > 0 {
		deleting.SayWhatCopiesKeep(o.app)
	}
	if w.Leftovers > 0 {
		if err := s.Charters.AnnounceVoiding(ctx, func(requests.Case) bool { return true }); err != nil {
			return err
		}
	}
	if err := o.Confirm(ctx, "Erase all this for good? There is no undo."); err != nil {
		return err
	}
	if w.Leftovers > 0 || len(w.Checkpoints.Going) > 0 { // one may have begun while the question was open
		running, err := runningElsewhere(ctx, o.store, s, w.Checkpoints.Going)
		if err := cmp.Or(err, errRunning(running)); err != nil {
			return err
		}
	}
	after, err := o.emptyTrash(ctx, s, w)
	if err == nil && w.Leftovers > 0 {
		after, err = o.dropLeftovers(ctx, s)
	}
	if err != nil {
		return err
	}
	o.printFreed(w.Checkpoints, w.Report, after)
	if after.Leftovers > 0 && len(w.running) == 0 {
		return exit.WithHint(fmt.Errorf("%s of leftovers stay", prose.FormatSize(after.Leftovers)), exit.Busy,
			"a backup may be running; run the same command again when it has ended")
	}
	if err := w.Unfinished(); err != nil {
		return err
	}
	Advise(ctx, o.app, s, o.kitFile)
	return nil
}

func (o *Owner) emptyTrash(ctx context.Context, s *vault.Session, w Waste) (order.Report, error) {
	if err := o.order(ctx, s, w.Waiting...); err != nil {
		return order.Report{}, err
	}
	if _, err := o.erase(ctx, s); err != nil {
		return order.Report{}, err
	}
	var err error
	if len(w.Checkpoints.Going) > 0 { // their release takes all that is free
		err = o.release(ctx, s, w.Checkpoints.Going, "checkpoints of unfinished backups")
	} else if len(w.Waiting) > 0 {
		err = o.releaseShared(ctx, s, w.Waiting)
	}
	if err != nil {
		return order.Report{}, err
	}
	return o.erase(ctx, s)
}

// releaseShared releases what the snapshots of several requests have shared, which is free only now that they have left
// the trash. If a new charter has voided those requests, it asks for one of their snapshots again.
func (o *Owner) releaseShared(ctx context.Context, s *vault.Session, emptied []ident.CID) error {
	cases, err := s.Requests.CurrentCases(ctx)
	if err != nil {
		return err
	}
	cases = slices.DeleteFunc(cases, func(k requests.Case) bool { return !slices.Contains(emptied, k.Request.CID()) })
	if k, found := requests.Leftover(cases); found {
		return carryOut(ctx, s, k.Request.CID())
	}
	isEmptied := func(request ident.CID) bool { return slices.Contains(emptied, request) }
	for _, links := range s.Replica.History.Lanes {
		for _, l := range links {
			if !slices.ContainsFunc(s.Replica.Releases.Forgotten[l.CID], isEmptied) {
				continue
			}
			if d, err := sortByWaits(ctx, s, "", []catalog.Snapshot{{Link: l}}); err != nil || len(d.Going) > 0 {
				return errors.Join(err, o.release(ctx, s, d.Going, "data that deleted snapshots have shared"))
			}
		}
	}
	return nil
}

// dropLeftovers renews the charter, which ends the receipts by which a backup could still use them.
func (o *Owner) dropLeftovers(ctx context.Context, s *vault.Session) (order.Report, error) {
	err := o.store.Order(ctx, o.words.OwnerKey(), order.Order{Vault: s.Replica.Vault(), Leftovers: s.Replica.Charter().CID()})
	if err == nil {
		_, err = o.Change(ctx, s, charters.Change{Renew: true}, nil)
	}
	if err != nil {
		return order.Report{}, Explain(err)
	}
	return o.erase(ctx, s)
}
