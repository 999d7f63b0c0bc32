package driver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// Decision is an entry on its way through both phases. Each member is asked for its
// vote and, as soon as a quorum has voted, is handed the certificate: who is late with
// its vote keeps nobody else waiting.
type Decision struct {
	drv   Driver
	place ledger.Place
	entry ledger.Entry
	link  ledger.Link // without certificate

	combine func(votes []ident.Signed) ([]byte, ledger.Certificate, error)
	stop    context.CancelFunc
	patient bool // the attempt is new: a member that claims to be bound must not cut the others short

	mu          sync.Mutex
	votes       []poll.Answer[ident.Signed]
	patience    *time.Timer // with those who are left, when a quorum is impossible or in doubt
	closed      bool
	ready       chan struct{} // closed when what follows is known
	cert        []byte
	certificate ledger.Certificate
	err         error
	acks        []ident.Signed
}

// decide takes an entry through both phases at one attempt. When it comes back without
// an error, a quorum at least has the certificate.
func (drv Driver) decide(ctx context.Context, o *Offering) (*Decision, error) {
	proposal, err := o.signer.SignProposal(ledger.Proposal{Place: o.place(), Entry: o.entry.CID(), Reports: o.reports, Acks: o.acks, Rescue: o.rescue})
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	d := &Decision{drv: drv, stop: stop, patient: o.renewed, place: o.place(), entry: o.entry, link: o.link, combine: o.combine, ready: make(chan struct{})}
	quorum := drv.Charter().Quorum()
	wait := drv.Patience(poll.Wait{Enough: quorum, Grace: poll.WriteGrace, Limit: 2 * poll.WriteLimit})
	answers := poll.Gather(ctx, drv.Charter().Members, wait, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, d.member(ctx, m, proposal)
	})
	d.refuse() // nobody is left who could change anything
	if d.err != nil {
		drv.NoteRefusal(o.entry, d.err)
		return nil, d.err
	}
	if acks := poll.Succeeded(answers); acks < quorum {
		return nil, poll.TooFew(answers, acks, quorum)
	}
	return d, nil
}

// member takes one member through both phases.
func (d *Decision) member(ctx context.Context, m ledger.Member, proposal ident.Signed) error {
	voting, cancel := context.WithTimeout(ctx, poll.WriteLimit)
	defer cancel()
	vote, err := d.drv.AskVote(voting, m, d.place, proposal, d.link)
	d.take(poll.Answer[ident.Signed]{Member: m, Value: vote, Err: err})
	select {
	case <-d.ready:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if d.err != nil {
		return d.err
	}
	return d.certify(ctx, m)
}

// take notes what a member said. The vote that makes a quorum makes the certificate;
// the refusal that makes one impossible ends the decision, unless those who are left
// may show that the entry is hopeless: they are given a moment. So are they when a
// member is bound to something else: the next attempt may do without them.
func (d *Decision) take(a poll.Answer[ident.Signed]) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return
	}
	d.votes = append(d.votes, a)
	have, members := poll.Succeeded(d.votes), len(d.drv.Charter().Members)
	quorum := d.drv.Charter().Quorum()
	switch {
	case have == quorum:
		var votes []ident.Signed
		for _, v := range d.votes {
			if v.Err == nil {
				votes = append(votes, v.Value)
			}
		}
		d.cert, d.certificate, d.err = d.combine(votes)
	case have+members-len(d.votes) >= quorum:
		if !d.patient && slices.ContainsFunc(d.votes, func(a poll.Answer[ident.Signed]) bool { return poll.IsBound(a.Err) }) {
			d.shortenDeadline()
		}
		return
	case poll.MayBeHopeless(d.votes, members):
		d.shortenDeadline()
		return
	default:
		d.err = poll.TooFew(d.votes, have, quorum)
		d.stop()
	}
	d.close()
}

// shortenDeadline ends the decision soon. The caller holds the lock.
func (d *Decision) shortenDeadline() {
	if d.patience == nil {
		d.patience = time.AfterFunc(poll.WriteGrace, d.refuse)
	}
}

// refuse ends a decision that is still open.
func (d *Decision) refuse() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return
	}
	d.err = poll.TooFew(d.votes, poll.Succeeded(d.votes), d.drv.Charter().Quorum())
	d.stop()
	d.close()
}

// close makes what was decided known. The caller holds the lock.
func (d *Decision) close() {
	d.closed = true
	if d.patience != nil {
		d.patience.Stop()
	}
	close(d.ready)
}

// certify hands the certificate to one member, and judges its ack. A member that has
// not seen the proposal gets the whole link.
func (d *Decision) certify(ctx context.Context, m ledger.Member) error {
	s := d.drv
	signed, err := s.Member(m).Certify(ctx, s.vault(), d.cert)
	if err != nil && ctx.Err() == nil {
		if err := s.BringUp(ctx, m, d.entry.Lane); err != nil {
			return err
		}
		short, err := ledger.Link{Entry: d.link.Entry, Cert: d.cert}.Encode()
		if err != nil {
			return err
		}
		if err := s.Member(m).Adopt(ctx, s.vault(), short, d.link.Body); err != nil {
			return err
		}
		signed, err = s.Member(m).Certify(ctx, s.vault(), d.cert)
		if err != nil {
			return err
		}
	}
	if err != nil {
		return err
	}
	a, err := ledger.VerifyAck(signed, s.Charter())
	if err == nil && (a.Operator != m.Operator || a.Entry != d.entry.CID() || a.Place != d.place) {
		err = poll.ErrFork
	}
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.acks = append(d.acks, signed)
	return nil
}

// Final returns the link of an entry that a quorum has acknowledged, with the acks, in
// the order of their operators.
func (d *Decision) Final() ledger.Link {
	l := d.link
	l.Cert = d.cert
	by := map[ident.PublicKey]ident.Signed{}
	for _, signed := range d.acks {
		if a, err := ledger.VerifyAck(signed, d.drv.Charter()); err == nil {
			by[a.Operator] = signed
		}
	}
	for _, m := range d.drv.Charter().Members {
		if signed, ok := by[m.Operator]; ok {
			l.Acks = append(l.Acks, signed)
		}
	}
	return l
}

// AskVote asks one member for its vote; one that is behind, or has a head that lost its
// place, is brought up to date first.
func (drv Driver) AskVote(ctx context.Context, m ledger.Member, at ledger.Place, proposal ident.Signed, l ledger.Link) (ident.Signed, error) {
	vote, err := drv.Member(m).Propose(ctx, drv.vault(), proposal, l.Entry, l.Body)
	if errors.Is(err, ledger.ErrBehind) || errors.Is(err, ledger.ErrFork) {
		if err := drv.BringUp(ctx, m, at.Lane); err != nil {
			return vote, fmt.Errorf("bring %s up to date: %w", m.Name, err)
		}
		vote, err = drv.Member(m).Propose(ctx, drv.vault(), proposal, l.Entry, l.Body)
	}
	if err != nil {
		return vote, err
	}
	v, err := ledger.VerifyVote(vote, drv.Charter())
	if err != nil {
		return vote, err
	}
	if v.Operator != m.Operator || v.Place != at || v.Entry != l.Entry.CID() {
		return vote, fmt.Errorf("vote of %s: %w", m.Name, poll.ErrFork)
	}
	return vote, nil
}

// Entry returns the entry that has become final, which need not be the one that was offered.
func (d *Decision) Entry() ledger.Entry { return d.entry }

// Body returns the body of that entry.
func (d *Decision) Body() []byte { return d.link.Body }

// Certified returns its link, without body and acks.
func (d *Decision) Certified() ledger.Link {
	return ledger.Link{V: 1, Entry: d.link.Entry, Cert: d.cert}
}

// Time returns the time of its certificate.
func (d *Decision) Time() time.Time { return d.certificate.Time() }

// Acks returns how many members have the certificate.
func (d *Decision) Acks() int { return len(d.acks) }
