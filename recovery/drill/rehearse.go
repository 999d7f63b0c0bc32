package drill

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/content"
	"holdfast/vault/drillbook"
	"holdfast/vault/local"
	"holdfast/vault/object"
	"holdfast/vault/replica"
)

// rehearse performs the drill in a workspace of its own, and removes that.
func (d Drill) rehearse(ctx context.Context, retries map[drillbook.FileID]bool) (out Outcome, err error) {
	w, err := d.openWorkspace(ctx)
	if errors.Is(err, local.ErrBusy) {
		return out, err
	}
	if err == nil {
		begun := time.Now()
		err = d.restoreAndCheck(ctx, w, retries, &out)
		out.Took = time.Since(begun)
		d.warnOf(w.close())
	}
	switch {
	case ctx.Err() != nil && out.Failed == 0:
		return Outcome{}, context.Cause(ctx)
	case out.Failed > 0: // what was found before an interruption or a full disk counts
		err = out.unread()
	}
	if out.Result = resultOf(err); err != nil {
		out.Estimate = 0
	}
	return out, err
}

func (d Drill) restoreAndCheck(ctx context.Context, w *workspace, retries map[drillbook.FileID]bool, out *Outcome) error {
	r := &reading{Drill: d, out: out, retries: retries, workspace: w.dir, begun: time.Now()}
	var err error
	if d.Scratch != "" {
		if r.target, err = w.makeScratch(d.Scratch); err != nil {
			return resultError{ledger.DrillScratch, fmt.Errorf("make a folder in the scratch folder: %w", err)}
		}
	}
	if err := r.connected(ctx, w); err != nil || out.Failed > 0 || d.Command == nil {
		return err
	}
	if err := d.Command(ctx, r.target); err != nil {
		return resultError{ledger.DrillCommand, err}
	}
	return nil
}

// connected reads through a replica that begins with nothing but the first charter.
func (r *reading) connected(ctx context.Context, w *workspace) error {
	rep, err := r.connect(ctx, w)
	if err != nil {
		return err
	}
	defer rep.Close()
	if rep.Line != nil { // a copy has none
		var stop func()
		ctx, stop = untilOutage(ctx, rep.Line.Away)
		defer stop()
	}
	if r.out.Standing, err = rep.Sync(ctx); err != nil {
		return err
	}
	if err := cmp.Or(rep.CheckRead(), r.out.Standing.Enough()); err != nil { // members show nothing to a device without a grant
		return err
	}
	fetcher := content.New(rep)
	fetcher.Subset = new(object.Subset)
	rand.Read(fetcher.Subset[:]) // never fails: crypto/rand ends the program instead
	defer fetcher.TellUnread()
	r.catalog, r.count.Line = catalog.New(rep, fetcher), Line{rep.Line, fetcher}
	err = r.all(ctx)
	r.out.Failing = fetcher.Failing()
	return err
}

// connect opens the vault with the workspace's empty cache. Only nodes' addresses are taken from the
// machine's own.
func (d Drill) connect(ctx context.Context, w *workspace) (*replica.Replica, error) {
	o := d.Home.WithBook(d.Options)
	o.Reads = true
	if d.Guardians != nil {
		return d.connectAsGuardians(ctx, w, o)
	}
	h := local.Home{Dir: d.Home.Dir, Cache: w.dir}
	if d.Copy != nil {
		return d.Copy(ctx, h, d.Profile, o)
	}
	return replica.Connect(ctx, h, d.Profile, o)
}
