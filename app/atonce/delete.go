package atonce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/order"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica/history"
)

// Deletion is snapshots or bucket commits that are to go, by what an order can do about them.
type Deletion struct {
	Noun     string // what one of them is called
	Going    []catalog.Snapshot
	Staying  int       // that a strict hold or a kept retention protects
	Until    time.Time // when the last of those can go
	Handover time.Time // when the skipped retention would have ended; zero if none is skipped

	stakes stakes
	freed  int64 // an estimate of the bytes on the disks; 0 if none was made
}

// Plan sorts what a person wants to delete, and finds what is at stake.
func Plan(ctx context.Context, s *vault.Session, noun string, leave []catalog.Snapshot) (Deletion, error) {
	d, err := sortByWaits(ctx, s, noun, leave)
	if err == nil {
		d.weigh(ctx, s)
	}
	return d, err
}

// PlanReplaced is Plan for snapshots whose verified copies have their files and their holds.
func PlanReplaced(ctx context.Context, s *vault.Session, leave []catalog.Snapshot) (Deletion, error) {
	return sortByWaits(ctx, s, "replaced snapshot", leave)
}

func sortByWaits(ctx context.Context, s *vault.Session, noun string, leave []catalog.Snapshot) (Deletion, error) {
	d := Deletion{Noun: noun}
	links := make([]history.Link, len(leave))
	for i, snap := range leave {
		links[i] = snap.Link
		if err := s.Replica.ProveTime(ctx, &links[i]); err != nil {
			return d, err
		}
	}
	retention, kept, now := s.Requests.TermsOf(links...).Retention, s.Replica.History.Kept(), s.Replica.Options.Now()
	keepsRetention := s.Replica.Chain().AllowedStrictHolds(s.Replica.Charter())
	for i, l := range links {
		retained, due := l.Time.Add(retention), kept[l.CID].Against(ledger.RequestRelease)
		if keepsRetention {
			due = later(due, retained)
		}
		if now.Before(due) {
			d.Staying, d.Until = d.Staying+1, later(d.Until, due)
			continue
		}
		if d.Going = append(d.Going, leave[i]); now.Before(retained) {
			d.Handover = later(d.Handover, retained)
		}
	}
	return d, nil
}

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

func (d Deletion) stayingText() string {
	return fmt.Sprintf("%s must stay until %s", prose.Plural(d.Staying, d.Noun), typed.FormatTime(d.Until))
}

// refusal is the end of a command that has left something.
func (d Deletion) refusal() error {
	if d.Staying == 0 {
		return nil
	}
	return remedy.Fail(errors.New(d.stayingText()), errkind.Forbidden,
		remedy.Stepf("strict holds stand, and so does the retention of a vault that has ever allowed them; run the same command again then"))
}

// announce says what a deletion ends, what it leaves, and what it costs later.
func (r Request) announce(d Deletion) {
	r.show(d.stakes)
	if d.Staying > 0 && len(d.Going) > 0 {
		r.say("%s", d.stayingText())
	}
	if !d.Handover.IsZero() {
		r.Events(SkipsRetention{d.Handover})
	}
	if len(d.Going) > 0 {
		r.Events(Erasing{})
	}
}

// Preview is Delete for a dry run.
func (r Request) Preview(d Deletion) {
	r.announce(d)
	if len(d.Going) == 0 && d.Staying > 0 {
		r.say("%s", d.stayingText())
	}
	r.say("%s would be deleted for good; nothing was changed", prose.Plural(len(d.Going), d.Noun))
}

// Delete asks, deletes for good, and returns when the space is free. The command has listed what goes.
func (o *Owner) Delete(ctx context.Context, s *vault.Session, d Deletion, reason string) error {
	if len(d.Going) == 0 {
		if d.Staying == 0 {
			o.say("nothing to delete")
			o.sayWhatStays(ctx, s, d)
		}
		return d.refusal()
	}
	o.announce(d)
	if err := o.Confirm(ctx, fmt.Sprintf("Delete %s for good? There is no undo.", prose.Plural(len(d.Going), d.Noun))); err != nil {
		return err
	}
	return o.deleteAgreed(ctx, s, d, reason)
}

func (o *Owner) deleteAgreed(ctx context.Context, s *vault.Session, d Deletion, reason string) error {
	before, err := o.erase(ctx, s)
	if err != nil {
		return err
	}
	if err := o.release(ctx, s, d.Going, reason); err != nil {
		return err
	}
	after, err := o.erase(ctx, s)
	if err != nil {
		return err
	}
	o.reportFreed(d, before, after)
	o.sayWhatStays(ctx, s, d)
	return d.refusal()
}

// release has the members release some snapshots. It takes over the open requests that name no others.
func (o *Owner) release(ctx context.Context, s *vault.Session, going []catalog.Snapshot, reason string) error {
	ids, unasked, err := openRequests(ctx, s, going)
	if err != nil {
		return err
	}
	asked, err := s.Requests.RequestRelease(ctx, unasked, reason, o.Words.OwnerKey())
	if err != nil {
		return err
	}
	for _, one := range asked {
		ids = append(ids, one.Request)
	}
	if err := o.order(ctx, s, ids...); err != nil {
		return err
	}
	for _, id := range ids {
		if err := carryOut(ctx, s, id); err != nil {
			return err
		}
	}
	return nil
}

// openRequests returns the open requests for nothing but some snapshots, and the snapshots that none of them names.
func openRequests(ctx context.Context, s *vault.Session, going []catalog.Snapshot) (ids []ident.CID, unasked []catalog.Snapshot, _ error) {
	cases, err := s.Requests.CurrentCases(ctx)
	if err != nil {
		return nil, nil, err
	}
	left := map[ident.CID]bool{}
	for _, snap := range going {
		left[snap.Link.CID] = true
	}
	for _, k := range cases {
		namesOthers := slices.ContainsFunc(k.Request.Targets, func(t ident.CID) bool { return !left[t] })
		if k.Request.Kind != ledger.RequestRelease || !k.State.Open() || namesOthers {
			continue
		}
		ids = append(ids, k.Request.CID())
		for _, t := range k.Request.Targets {
			delete(left, t)
		}
	}
	return ids, slices.DeleteFunc(slices.Clone(going), func(snap catalog.Snapshot) bool { return !left[snap.Link.CID] }), nil
}

func carryOut(ctx context.Context, s *vault.Session, request ident.CID) error {
	k, err := s.Requests.Case(ctx, request.Hex())
	if err != nil {
		return err
	}
	if !k.Due() {
		return remedy.Fail(fmt.Errorf("not deleted: request %.8s is %s: %s", k.ID(), k.State, k.Why), errkind.Forbidden,
			remedy.Stepf("an order does not end that; see %v", remedy.Command{"release", "show", fmt.Sprintf("%.8s", k.ID())}))
	}
	if err := carry.PassHoldsBefore(ctx, s, k); err != nil {
		return err
	}
	_, err = requests.CarryOut(ctx, s.Replica.Council(), k)
	s.Replica.SyncReleases(ctx)
	return err
}

func (o *Owner) reportFreed(d Deletion, before, after order.Report) {
	o.Events(Freed{
		Deleted: len(d.Going), Noun: d.Noun, Used: after.Used,
		Bytes: max(0, before.Used-after.Used), Gained: max(0, cmp.Or(o.usedAtFirst, before.Used)-after.Used),
	})
}
