package replica

import (
	"context"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// readHistory takes in what the cache holds: what was summarized as it is, what came
// later as far as it hangs together.
func (rep *Replica) readHistory() {
	if err := rep.readSummary(); err != nil {
		rep.Options.Log.Debug("history is verified from its beginning", "reason", err)
	}
	rep.readLinks()
}

// readLinks takes in the cached links above the history's heads.
func (rep *Replica) readLinks() {
	lanes := append([]ident.PublicKey{rep.charter.Owner}, rep.History.CachedLanes()...)
	for _, lane := range lanes {
		for {
			page := rep.History.CachedPage(lane)
			if len(page) == 0 || rep.takePage(context.Background(), lane, page, nil) != nil {
				break
			}
		}
	}
}

// takeIn verifies a link as it came from a member (or, with nil, from the cache) and
// adds it to the history: the lane's signature, its place behind the head, and the votes of a
// quorum. The device need not be enrolled: honest members keep its lane when its enrolment is replaced,
// and charters start after it. The catalog opens none of its snapshots.
func (rep *Replica) takeIn(ctx context.Context, encoded []byte, from *ledger.Member) error {
	l, err := rep.verifyLink(encoded)
	if err != nil {
		return err
	}
	if err := rep.History.CheckNext(l.Entry); err != nil {
		return err
	}
	if l.Entry.Lane == rep.charter.Owner {
		if err := rep.applyOwner(ctx, l, from); err != nil {
			return err
		}
	}
	rep.History.Add(l)
	if from != nil {
		rep.History.CacheLink(l.Entry, encoded)
	}
	return nil
}

// verifyLink is readLink, but leaves a doubtful time to ProveTime.
func (rep *Replica) verifyLink(encoded []byte) (history.Link, error) {
	l, err := rep.readLink(encoded)
	if rep.isDoubtful(l.Entry, l.Time) {
		l.Time = time.Time{}
	}
	return l, err
}

// readLink verifies a link, and returns it with the time of its certificate.
func (rep *Replica) readLink(encoded []byte) (history.Link, error) {
	link, err := ledger.ParseLink(encoded)
	if err != nil {
		return history.Link{}, err
	}
	if link.Cert.IsZero() {
		return history.Link{}, fmt.Errorf("%w: an entry without a certificate", poll.ErrFork)
	}
	e, cert, err := rep.chain.Verify(link)
	if err != nil {
		return history.Link{}, err
	}
	return history.Link{CID: e.CID(), Entry: e, Time: cert.Time(), Late: cert.Attempt > 0}, nil
}

// applyOwner reads an entry of the owner's lane: who is enrolled, who no more.
func (rep *Replica) applyOwner(ctx context.Context, l history.Link, from *ledger.Member) error {
	body, ok := rep.History.CachedBody(l)
	if !ok {
		if from == nil {
			return fmt.Errorf("%w: the body is not in the cache", poll.ErrNetwork)
		}
		var err error
		if body, err = rep.bodyFirstOf(ctx, l.Entry.Body, *from); err != nil {
			return err
		}
		rep.History.CacheBody(l, body)
	}
	return rep.applyBody(l, body)
}

func (rep *Replica) applyBody(l history.Link, body []byte) error {
	switch l.Entry.Kind {
	case ledger.KindEnrol:
		b, err := ledger.ParseEnrolBody(body)
		if err != nil {
			return err
		}
		g, err := ledger.VerifyGrant(b.Grant, rep.charter.Owner, rep.vault)
		if err != nil {
			return err
		}
		rep.History.Enrol(g, b.Grant)
		if g.Device == rep.Device() && len(b.Sealed) > 0 {
			rep.History.Sealed = b.Sealed
		}
	case ledger.KindRevoke:
		b, err := ledger.ParseRevokeBody(body)
		if err != nil {
			return err
		}
		rep.History.Revoked[b.Device] = true
	}
	return nil
}

// writeSummary caches the history. A failure only costs time later.
func (rep *Replica) writeSummary() {
	if err := rep.History.Save(rep.Profile.Device, rep.chain); err != nil {
		rep.Options.Log.Debug("the history was not cached", "error", err)
	}
}

// readSummary replaces the history with the cached one, if that is authentic.
func (rep *Replica) readSummary() error {
	h, err := history.Load(rep.History.Dir, rep.Profile.Device, rep.chain)
	if err == nil {
		rep.History = h
	}
	return err
}
