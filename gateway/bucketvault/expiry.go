package bucketvault

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica/history"
)

// Deletion names bucket commits that are no longer wanted.
type Deletion struct {
	Commits []ident.CID
	Reason  string
	// Release also asks for those that automatic expiry does not take now. A gateway's right is not enough for it.
	Release bool
	Owner   ident.PrivateKey // asks in place of the device, unless it is zero
}

// Deleted is what has come of a Deletion.
type Deleted struct {
	Asked    []requests.Asked // the requests that were made now
	Waiting  []requests.Case  // open requests for bucket commits that have not passed
	Commits  int              // that were released now
	Segments int              // that were released now
}

// Delete requests the deletion of commits, and carries out every request for bucket commits that has passed.
// It also releases what earlier requests have freed together, so it is worth calling without commits. Commits
// that are deleted or asked for are passed over. It returns what was done, also with an error.
func (v *Vault) Delete(ctx context.Context, d Deletion) (out Deleted, err error) {
	o := v.cfg.Options
	o.Serves, o.Recurs = true, true
	s, err := vault.Open(ctx, v.cfg.Home, v.cfg.Name, o)
	if err != nil {
		return out, err
	}
	defer s.Close() // it writes caches only
	if _, err := s.Replica.Sync(ctx); err != nil {
		return out, err
	}
	run := deleting{s, bucketCommits(s), &out}
	before := run.released()
	if err = run.carryOut(ctx); ctx.Err() == nil {
		err = errors.Join(err, run.ask(ctx, d))
	}
	if len(out.Asked) > 0 && ctx.Err() == nil {
		err = errors.Join(err, run.carryOut(ctx))
	}
	if out.Commits = run.released() - before; err != nil {
		return out, fmt.Errorf("delete bucket commits: %w", err)
	}
	return out, nil
}

// deleting is one call of Delete.
type deleting struct {
	*vault.Session
	commits map[ident.CID]history.Link
	out     *Deleted
}

func bucketCommits(s *vault.Session) map[ident.CID]history.Link {
	all := map[ident.CID]history.Link{}
	for _, links := range s.Replica.History.Lanes {
		for _, l := range links {
			if l.IsBucketCommit() {
				all[l.CID] = l
			}
		}
	}
	return all
}

func (r deleting) released() (n int) {
	for id := range r.commits {
		if r.Replica.Releases.IsForgotten(id) {
			n++
		}
	}
	return n
}

func (r deleting) ask(ctx context.Context, d Deletion) error {
	ids, err := r.unasked(d)
	if err != nil {
		return err
	}
	if !d.Release { // one target that is not due would block the whole request
		due, _, err := r.Requests.ByExpiry(ctx, ids, r.Replica.Options.Now())
		if err != nil {
			return err
		}
		ids = slices.Concat(due...)
	}
	leave := make([]catalog.Snapshot, len(ids))
	for i, id := range ids {
		leave[i].Link = r.commits[id]
	}
	r.out.Asked, err = r.Requests.Request(ctx, leave, d.Reason, d.Owner)
	return err
}

// unasked leaves out what is deleted, what a request names that can still pass, and what a gateway may not ask for.
func (r deleting) unasked(d Deletion) (ids []ident.CID, err error) {
	passed, kept := map[ident.CID]bool{}, r.Replica.History.Kept()
	for _, k := range r.out.Waiting {
		held := func(id ident.CID) bool { return r.Replica.Options.Now().Before(kept[id].Against(k.Request.Kind)) }
		if !slices.ContainsFunc(k.Request.Targets, held) {
			for _, id := range k.Request.Targets {
				passed[id] = true
			}
		}
	}
	ownOnly := !d.Release && d.Owner.IsZero() && r.Replica.Rights() == ledger.Gateway
	for _, id := range d.Commits {
		l, known := r.commits[id]
		if !known {
			return nil, fmt.Errorf("entry %.8s is no bucket commit of this vault", id.Hex())
		}
		if !passed[id] && !r.Replica.Releases.IsForgotten(id) && (!ownOnly || l.Entry.Lane == r.Replica.Device()) {
			ids, passed[id] = append(ids, id), true
		}
	}
	return ids, nil
}

// carryOut leaves requests that also name backups to the commands that have made them.
func (r deleting) carryOut(ctx context.Context) error {
	cases, err := r.Requests.CurrentCases(ctx)
	if err != nil {
		return err
	}
	r.out.Waiting = nil
	var due []requests.Case
	if k, ok := requests.Leftover(cases); ok {
		due = append(due, k)
	}
	for _, k := range cases {
		switch {
		case k.Request.Kind == ledger.RequestCharter || !k.State.Open():
		case slices.ContainsFunc(k.Request.Targets, func(id ident.CID) bool { return !r.commits[id].IsBucketCommit() }):
		case k.Due():
			due = append(due, k)
		default:
			r.out.Waiting = append(r.out.Waiting, k)
		}
	}
	for _, k := range due {
		failed := carry.PassHoldsBefore(ctx, r.Session, k)
		if failed == nil {
			var done requests.Carried
			done, failed = r.Requests.CarryOut(ctx, k)
			r.out.Segments += done.Segments
		}
		err = errors.Join(err, failed)
	}
	return err
}
