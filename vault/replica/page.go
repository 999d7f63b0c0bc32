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

// takePage takes in links of one lane, in order, as a member hands them out or, with nil,
// as the cache has them. What a device has added is verified by the newest certificate
// among them and the hashes that lead down from it to the head that is known: members
// vote for nothing that does not follow what is decided. The certificates below are not
// looked at: all that they say besides is when, and that is for ProveTime. The owner's
// lane, which decides whose the others are, is verified link by link; so is a page that
// does not hang together, as far as it does.
func (rep *Replica) takePage(ctx context.Context, lane ident.PublicKey, page [][]byte, from *ledger.Member) error {
	if lane != rep.charter.Owner && len(page) > 1 {
		if links, err := rep.verifyPage(lane, page); err == nil {
			for i, l := range links {
				rep.History.Add(l)
				if from != nil {
					rep.History.CacheLink(l.Entry, page[i])
				}
			}
			return nil
		}
	}
	for _, p := range page {
		if err := rep.takeIn(ctx, p, from); err != nil {
			return err
		}
	}
	return nil
}

// verifyPage verifies the last link with its votes, and the others by its hashes. It adds
// nothing to the history.
func (rep *Replica) verifyPage(lane ident.PublicKey, page [][]byte) ([]history.Link, error) {
	last := len(page) - 1
	top, err := rep.verifyLink(page[last])
	if err != nil {
		return nil, err
	}
	links := make([]history.Link, len(page))
	links[last] = top
	for i := last - 1; i >= 0; i-- {
		if links[i], err = rep.linkUnder(page[i], links[i+1].Entry); err != nil {
			return nil, err
		}
	}
	if links[0].Entry.Lane != lane {
		return nil, fmt.Errorf("%w: an entry of another lane", poll.ErrFork)
	}
	return links, rep.History.CheckNext(links[0].Entry)
}

// linkUnder reads the link whose entry is the one before an entry that is verified.
func (rep *Replica) linkUnder(encoded []byte, above ledger.Entry) (history.Link, error) {
	p, err := ledger.ParseLink(encoded)
	if err != nil {
		return history.Link{}, err
	}
	// SPEC: `prev` ... entry at height-1; absent at 1.
	if p.Entry.CID() != above.Prev {
		return history.Link{}, fmt.Errorf("%w: entry %s does not follow at height %d", poll.ErrFork, p.Entry.CID(), above.Height)
	}
	e, err := ledger.ParseEntry(p.Entry)
	if err != nil {
		return history.Link{}, err
	}
	if e.Vault != above.Vault || e.Lane != above.Lane || e.Height != above.Height-1 {
		return history.Link{}, fmt.Errorf("%w: entry %s is of another lane or height", poll.ErrFork, e.CID())
	}
	return history.Link{CID: e.CID(), Entry: e}, rep.chain.Allows(e)
}

// ProveTime makes sure of a link's time: it verifies the votes of its certificate, that of
// the cache or of a member that has a good one. What is chosen by time, like the newest
// snapshot or what an expiry takes, asks for it first; a vault is opened without.
func (rep *Replica) ProveTime(ctx context.Context, l *history.Link) error {
	if !l.Time.IsZero() {
		return nil
	}
	if here := rep.inHistory(*l); here != nil && !here.Time.IsZero() {
		l.Time = here.Time
		return nil
	}
	p, err := rep.encodedLink(ctx, *l)
	if err != nil {
		return fmt.Errorf("time of entry %.8s: %w", l.CID.Hex(), err)
	}
	proved, err := rep.readLink(p)
	if err == nil && rep.isDoubtful(proved.Entry, proved.Time) {
		proved.Time, err = rep.compareTimes(ctx, proved, proved.Time)
	}
	if err != nil {
		return err
	}
	l.Time = proved.Time
	rep.noteTime(*l, l.Time)
	return nil
}

// inHistory returns the history's own copy of a link, or nil.
func (rep *Replica) inHistory(l history.Link) *history.Link {
	links := rep.History.Lanes[l.Entry.Lane]
	if at := l.Entry.Height - 1; at >= 0 && at < int64(len(links)) && links[at].CID == l.CID {
		return &links[at]
	}
	return nil
}

func (rep *Replica) noteTime(l history.Link, at time.Time) {
	if here := rep.inHistory(l); here != nil {
		here.Time = at
		rep.History.Unwritten++
	}
}
