package driver

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// AcksOf asks all members for their acks of a certified entry, in the order of their
// operators. A member that has not seen the entry gets it.
func (drv Driver) AcksOf(ctx context.Context, link ledger.Link) ([]ident.Signed, error) {
	e, cert, err := drv.Chain().Verify(link)
	if err != nil {
		return nil, err
	}
	quorum := drv.Charter().Electorate(e).Quorum()
	wait := poll.Wait{Enough: quorum, Grace: poll.AskGrace, Limit: poll.WriteLimit}
	answers := poll.Gather(ctx, drv.Charter().Members, wait, func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
		return drv.ackOf(ctx, m, link, e, cert)
	})
	var acks []ident.Signed
	for _, a := range answers {
		if a.Err == nil && len(acks) < quorum {
			acks = append(acks, a.Value)
		}
	}
	if len(acks) < quorum {
		return nil, poll.TooFew(answers, len(acks), quorum)
	}
	return acks, nil
}

func (drv Driver) ackOf(ctx context.Context, m ledger.Member, link ledger.Link, e ledger.Entry, cert ledger.Certificate) (ident.Signed, error) {
	signed, err := drv.Member(m).Certify(ctx, drv.vault(), link.Cert)
	if err != nil && ctx.Err() == nil {
		if err := drv.hand(ctx, m, link); err != nil {
			return ident.Signed{}, err
		}
		signed, err = drv.Member(m).Certify(ctx, drv.vault(), link.Cert)
	}
	if err != nil {
		return ident.Signed{}, err
	}
	a, err := ledger.VerifyAck(signed, drv.Charter())
	isOther := a.Operator != m.Operator || a.Entry != e.CID() || a.Place != cert.Place()
	if err == nil && isOther {
		err = fmt.Errorf("ack of %s: %w", m.Name, poll.ErrFork)
	}
	return signed, err
}

// hand gives a member a link of the owner's lane, and before it what the member lacks
// below.
func (drv Driver) hand(ctx context.Context, m ledger.Member, link ledger.Link) error {
	e, err := ledger.VerifyEntry(link.Entry)
	if err != nil {
		return err
	}
	err = drv.Adopt(ctx, m, link)
	if !errors.Is(err, ledger.ErrBehind) && !errors.Is(err, ledger.ErrCharter) {
		return err
	}
	if err := drv.handRange(ctx, m, e.Lane, poll.HeadOf(err), min(e.Height-1, drv.Height(e.Lane))); err != nil {
		return err
	}
	return drv.Adopt(ctx, m, link)
}

// Tell hands the link of a charter in force to members of it and of the one before, as
// far as they can be reached: each goes over when it has it. Those who are away learn
// it from the others.
func (drv Driver) Tell(ctx context.Context, members []ledger.Member, link ledger.Link) {
	wait := poll.Wait{Enough: len(members), Limit: poll.AskLimit}
	for _, a := range poll.Gather(ctx, members, wait, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, drv.hand(ctx, m, link)
	}) {
		if a.Err != nil {
			drv.Log.Debug("a member has not switched to the new rules yet", "member", a.Member.Name, "error", a.Err)
		}
	}
}

// Union returns the members of two charters, no node twice.
func Union(a, b []ledger.Member) []ledger.Member {
	out := slices.Clone(a)
	for _, m := range b {
		if !slices.ContainsFunc(a, func(o ledger.Member) bool { return o.Node == m.Node }) {
			out = append(out, m)
		}
	}
	return out
}
