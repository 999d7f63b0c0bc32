package atonce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node/order"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/requests"
)

// Waste is what takes space in a store, and belongs to no finished backup. It is an Event too.
type Waste struct {
	order.Report
	Trashed     []requests.Trashed   // the deletions that can still be undone
	Checkpoints Deletion             // of unfinished backups
	Sources     map[ident.CID]string // of the snapshots in the trash

	stakes  stakes
	running []string // the other machines for whose backups the leftovers and checkpoints stay
}

func (Waste) event() {}

// ShowWaste finds the waste, and emits it as an event, with what its erasure would end. It changes nothing.
func (r Request) ShowWaste(ctx context.Context, s *vault.Session) (Waste, error) {
	w, err := r.findWaste(ctx, s)
	if err != nil {
		return w, err
	}
	r.Events(w)
	if w.Checkpoints.Staying > 0 {
		r.say("%s", w.Checkpoints.stayingText())
	}
	r.show(w.stakes)
	return w, nil
}

func (r Request) findWaste(ctx context.Context, s *vault.Session) (w Waste, err error) {
	if w.Report, err = r.Store.Obey(ctx, s.Replica.Vault()); err != nil {
		return w, r.Explain(err)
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
	if w.running, err = runningElsewhere(ctx, r.Store, s, checkpoints); err != nil || len(w.running) > 0 {
		w.Leftovers = 0
		return w, err
	}
	w.Checkpoints, err = Plan(ctx, s, "checkpoint", checkpoints)
	return w, err
}

// weighTrash takes all snapshots, with those in the trash.
func (w *Waste) weighTrash(ctx context.Context, s *vault.Session, all []catalog.Snapshot) {
	w.Sources = map[ident.CID]string{}
	ids := map[string]bool{}
	for _, snap := range all {
		if snap.Forgotten {
			w.Sources[snap.Link.CID], ids[snap.ID()] = sourceOf(snap), true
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

// MostListed is how many snapshots of the trash are named.
const MostListed = 10

// Free asks, and erases the waste that has been shown.
func (o *Owner) Free(ctx context.Context, s *vault.Session, w Waste) error {
	w.Checkpoints.Staying = 0 // ShowWaste has named them
	o.announce(w.Checkpoints)
	if len(w.Checkpoints.Going) == 0 && len(w.Waiting) > 0 {
		o.Events(Erasing{})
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
		running, err := runningElsewhere(ctx, o.Store, s, w.Checkpoints.Going)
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
	o.reportFreed(w.Checkpoints, w.Report, after)
	if after.Leftovers > 0 && len(w.running) == 0 {
		return remedy.Fail(fmt.Errorf("%s of leftovers stay", prose.FormatSize(after.Leftovers)), errkind.Busy,
			remedy.Stepf("a backup may be running; run the same command again when it has ended"))
	}
	if err := w.Unfinished(); err != nil {
		return err
	}
	o.Advise(ctx, s)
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
	err := o.Store.Order(ctx, o.Words.OwnerKey(), order.Order{Vault: s.Replica.Vault(), Leftovers: s.Replica.Charter().CID()})
	if err == nil {
		_, err = o.Change(ctx, s, charters.Change{Renew: true}, nil)
	}
	if err != nil {
		return order.Report{}, o.Explain(err)
	}
	return o.erase(ctx, s)
}
