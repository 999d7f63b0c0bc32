package replica

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// HasCertificate reports whether an entry is in the history, with a certificate of at least that attempt.
func (rep *Replica) HasCertificate(l ledger.LaneStart) bool {
	links := rep.History.Lanes[l.Lane]
	if l.Height > int64(len(links)) || links[l.Height-1].CID != l.Entry {
		return false
	}
	if l.Attempt == 0 {
		return true
	}
	p := rep.History.CachedLink(l.Lane, l.Height)
	got, err := rep.verifyLink(p)
	return err == nil && got.CID == l.Entry && attemptOf(p) >= l.Attempt
}

// DeviceHeads returns the history's head of each device's lane, with the attempt of its cached certificate.
func (rep *Replica) DeviceHeads() map[ident.PublicKey]ledger.LaneStart {
	heads := map[ident.PublicKey]ledger.LaneStart{}
	for lane := range rep.History.Lanes {
		if head, ok := rep.History.Head(lane); ok && lane != rep.charter.Owner {
			height := head.Entry.Height
			heads[lane] = ledger.LaneStart{Lane: lane, Height: height, Entry: head.CID, Attempt: attemptOf(rep.History.CachedLink(lane, height))}
		}
	}
	return heads
}

// FetchStart has a member prove an entry of its freeze: a head of the history, or a rival of one.
// It returns the link with the body, and a certificate of at least the attempt that is named.
func (rep *Replica) FetchStart(ctx context.Context, m ledger.Member, l ledger.LaneStart) (ledger.Link, error) {
	links := rep.History.Lanes[l.Lane]
	if l.Height > int64(len(links)) {
		return ledger.Link{}, fmt.Errorf("freeze of %s: %w", m.Name, errUnproved)
	}
	link, err := rep.lockedEntry(ctx, m, l.Entry)
	if err != nil {
		return ledger.Link{}, err
	}
	e, c, err := rep.chain.Verify(link)
	if err != nil {
		return ledger.Link{}, err
	}
	here := links[l.Height-1]
	placed := e.Lane == l.Lane && e.Height == l.Height && e.Prev == here.Entry.Prev
	// Members keep no rival above MaxAttempt, nor one below the head.
	rival := l.Height == int64(len(links)) && c.Attempt <= ledger.MaxAttempt
	if link.Cert.IsZero() || link.Body == nil || c.Attempt < l.Attempt || !placed || here.CID != l.Entry && !rival {
		return ledger.Link{}, fmt.Errorf("freeze of %s: %w", m.Name, poll.ErrFork)
	}
	return link, nil
}
