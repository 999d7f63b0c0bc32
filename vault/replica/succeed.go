package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// An entry of kind charter that a quorum has certified becomes the charter in force by
// the acks of a quorum. Whoever sees one without them collects them, and hands them to
// all members: it is no right of the owner's.

// CertifiedSuccessor returns the head of the owner's lane, and whether it brings a successor of
// the charter in force.
func (rep *Replica) CertifiedSuccessor() (history.Link, bool) {
	head, ok := rep.History.Head(rep.charter.Owner)
	return head, ok && head.Entry.Kind.Succeeds() && head.Entry.Charter == rep.charter.CID()
}

// completeCharter brings the charter into force that is certified at the head of the
// owner's lane under the charter in force; false if there is none.
func (rep *Replica) completeCharter(ctx context.Context) (bool, error) {
	head, ok := rep.CertifiedSuccessor()
	if !ok {
		return false, nil
	}
	body, err := rep.Body(ctx, head)
	if err != nil {
		return false, err
	}
	encoded, err := rep.encodedLink(ctx, head)
	if err != nil {
		return false, err
	}
	link, err := ledger.ParseLink(encoded)
	if err != nil {
		return false, err
	}
	link.Body = body
	if err := rep.succeed(ctx, link); err != nil {
		return false, fmt.Errorf("complete rule set %.8s: %w", head.CID.Hex(), err)
	}
	return true, nil
}

// succeed collects the acks of a certified charter, unless the link has them, and goes
// over to it, with all members that can be reached.
func (rep *Replica) succeed(ctx context.Context, link ledger.Link) error {
	if len(link.Acks) == 0 {
		acks, err := rep.acksOf(ctx, link)
		if err != nil {
			return err
		}
		link.Acks = acks
	}
	before := rep.charter
	chain, err := rep.chain.Append(link)
	if err != nil {
		return err
	}
	if err := rep.setChain(ctx, chain); err != nil {
		return err
	}
	rep.tell(ctx, union(before.Members, rep.charter.Members), link)
	return nil
}

// final returns the link of an entry that a quorum has acknowledged, with the acks, in
// the order of their operators.
func (d *decision) final() ledger.Link {
	l := d.link
	l.Cert = d.cert
	by := map[ident.PublicKey]ident.Signed{}
	for _, signed := range d.acks {
		if a, err := ledger.VerifyAck(signed, d.rep.charter); err == nil {
			by[a.Operator] = signed
		}
	}
	for _, m := range d.rep.charter.Members {
		if signed, ok := by[m.Operator]; ok {
			l.Acks = append(l.Acks, signed)
		}
	}
	return l
}

// succession returns the link by which an entry brought a charter into force, with body
// and acks; false for any other entry.
func (rep *Replica) succession(entry ident.CID) (ledger.Link, bool) {
	for _, l := range rep.chain.Successions() {
		if l.Entry.CID() == entry {
			return l, true
		}
	}
	return ledger.Link{}, false
}

// acksOf asks all members for their acks of a certified entry, in the order of their
// operators. A member that has not seen the entry gets it.
func (rep *Replica) acksOf(ctx context.Context, link ledger.Link) ([]ident.Signed, error) {
	e, cert, err := rep.chain.Verify(link)
	if err != nil {
		return nil, err
	}
	quorum := rep.charter.Electorate(e).Quorum()
	wait := poll.Wait{Enough: quorum, Grace: poll.AskGrace, Limit: poll.WriteLimit}
	answers := poll.Gather(ctx, rep.charter.Members, wait, func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
		return rep.ackOf(ctx, m, link, e, cert)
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

func (rep *Replica) ackOf(ctx context.Context, m ledger.Member, link ledger.Link, e ledger.Entry, cert ledger.Certificate) (ident.Signed, error) {
	signed, err := rep.Member(m).Certify(ctx, rep.vault, link.Cert)
	if err != nil && ctx.Err() == nil {
		if err := rep.hand(ctx, m, link); err != nil {
			return ident.Signed{}, err
		}
		signed, err = rep.Member(m).Certify(ctx, rep.vault, link.Cert)
	}
	if err != nil {
		return ident.Signed{}, err
	}
	a, err := ledger.VerifyAck(signed, rep.charter)
	if err == nil && (a.Operator != m.Operator || a.Entry != e.CID() || a.Place != cert.Place()) {
		err = fmt.Errorf("ack of %s: %w", m.Name, poll.ErrFork)
	}
	return signed, err
}

// hand gives a member a link of the owner's lane, and before it what the member lacks
// below.
func (rep *Replica) hand(ctx context.Context, m ledger.Member, link ledger.Link) error {
	e, err := ledger.VerifyEntry(link.Entry)
	if err != nil {
		return err
	}
	err = rep.Adopt(ctx, m, link)
	if !errors.Is(err, ledger.ErrBehind) && !errors.Is(err, ledger.ErrCharter) {
		return err
	}
	for _, l := range rep.History.Above(e.Lane, poll.HeadOf(err)) {
		if l.Entry.Height >= e.Height {
			break
		}
		if err := rep.HandOver(ctx, m, l); err != nil {
			return err
		}
	}
	return rep.Adopt(ctx, m, link)
}

// Adopt hands a member a certified link with its body.
func (rep *Replica) Adopt(ctx context.Context, m ledger.Member, link ledger.Link) error {
	body := link.Body
	link.Body = nil
	short, err := link.Encode()
	if err != nil {
		return err
	}
	return rep.Member(m).Adopt(ctx, rep.vault, short, body)
}

// tell hands the link of a charter in force to members of it and of the one before, as
// far as they can be reached: each goes over when it has it. Those who are away learn
// it from the others.
func (rep *Replica) tell(ctx context.Context, members []ledger.Member, link ledger.Link) {
	wait := poll.Wait{Enough: len(members), Limit: poll.AskLimit}
	for _, a := range poll.Gather(ctx, members, wait, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, rep.hand(ctx, m, link)
	}) {
		if a.Err != nil {
			rep.Options.Log.Debug("a member has not switched to the new rules yet", "member", a.Member.Name, "error", a.Err)
		}
	}
}

// isAhead reports whether this machine may be the only one that has the charter in force: too
// few members sign under it, and some sign under another one.
func (rep *Replica) isAhead(answers []poll.Answer[ledger.Heads], st poll.Standing) bool {
	return rep.chain.Len() > 1 && st.Freshness == ledger.FreshUnknown &&
		slices.ContainsFunc(answers, func(a poll.Answer[ledger.Heads]) bool { return a.Err != nil && moved(a.Err) })
}

// tellAgain hands the charter in force to the members: the run that brought it into force may
// have ended, or lost the network, before any of them had it.
func (rep *Replica) tellAgain(ctx context.Context) {
	links := rep.chain.Successions()
	before, _ := rep.chain.At(rep.charter.Prev)
	rep.tell(ctx, union(before.Members, rep.charter.Members), links[len(links)-1])
}

// union returns the members of two charters, no node twice.
func union(a, b []ledger.Member) []ledger.Member {
	out := slices.Clone(a)
	for _, m := range b {
		if !slices.ContainsFunc(a, func(o ledger.Member) bool { return o.Node == m.Node }) {
			out = append(out, m)
		}
	}
	return out
}
