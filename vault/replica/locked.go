package replica

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// loneLockLimit is how long the body of an entry may take that perhaps only liars have locked. Going on without
// it is as safe as when those members are away.
const loneLockLimit = 5 * poll.WriteLimit

// lockedBody fetches the body of an entry that a member has locked.
func (rep *Replica) lockedBody(ctx context.Context, e ledger.Entry, m ledger.Member) ([]byte, error) {
	locks := 0
	for _, a := range rep.heard {
		if a.Err == nil && rep.History.OpenLock(a.Value, e.Lane).Entry == e.CID() {
			locks++
		}
	}
	if locks <= rep.chain.Liars() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, loneLockLimit)
		defer cancel()
	}
	return rep.bodyFirstOf(ctx, e.Body, m)
}

// lockedEntry fetches an entry with its body from one member. The caller limits the time.
func (rep *Replica) lockedEntry(ctx context.Context, m ledger.Member, entry ident.CID) (ledger.Link, error) {
	link, e, err := rep.entryFrom(ctx, m, entry)
	if err == nil {
		link.Body, err = rep.Member(m).Body(ctx, rep.vault, e.Body)
	}
	return link, err
}

// entryFrom fetches an entry that a member has locked, without its body.
func (rep *Replica) entryFrom(ctx context.Context, m ledger.Member, entry ident.CID) (ledger.Link, ledger.Entry, error) {
	ctx, cancel := context.WithTimeout(ctx, linksLimit)
	defer cancel()
	p, err := rep.Member(m).Entry(ctx, rep.vault, entry)
	if err != nil {
		return ledger.Link{}, ledger.Entry{}, err
	}
	link, err := ledger.ParseLink(p)
	if err != nil {
		return link, ledger.Entry{}, err
	}
	e, err := ledger.VerifyEntry(link.Entry)
	if err != nil {
		return link, e, err
	}
	if e.CID() != entry || e.Vault != rep.vault {
		return link, e, fmt.Errorf("locked entry: %w", poll.ErrFork)
	}
	return link, e, nil
}
