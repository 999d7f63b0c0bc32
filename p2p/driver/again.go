package driver

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// ErrOvertaken says that another entry of this lane, which an interrupted run had
// offered, came first: it is final now, and the next run goes on behind it.
var ErrOvertaken = errors.New("an entry of an interrupted run came first")

// offerAgain prepares a certified entry for further acks or votes.
func (drv Driver) offerAgain(signer ledger.Writer, e ledger.Entry, link ledger.Link) *Offering {
	return &Offering{drv: drv, signer: signer, entry: e, link: ledger.Link{V: 1, Entry: link.Entry, Body: link.Body}}
}

// CheckFinal returns nil if a quorum acknowledges the certificate of a link now.
func (drv Driver) CheckFinal(ctx context.Context, e ledger.Entry, link ledger.Link) error {
	_, err := drv.offerAgain(ledger.Writer{}, e, link).again(ctx, link.Cert)
	return err
}

// DecideLater has the voters decide a certified entry at a later attempt, and returns its link with their acks.
// With the request of a rescue they reaffirm it.
func (drv Driver) DecideLater(ctx context.Context, signer ledger.Writer, link ledger.Link, rescue ident.CID) (ledger.Link, error) {
	e, cert, err := drv.Chain().Verify(link)
	if err != nil {
		return ledger.Link{}, err
	}
	o := drv.offerAgain(signer, e, link)
	o.attempt = cert.Attempt
	o.rescue = rescue
	o.basis = cert
	if _, err := o.next(ctx); err != nil {
		return ledger.Link{}, err
	}
	d, err := o.Run(ctx)
	if o.entry.CID() != e.CID() {
		err = fmt.Errorf("%w: entry %.8s has taken its place", ErrOvertaken, o.entry.CID().Hex())
	}
	if err != nil {
		return ledger.Link{}, err
	}
	return d.Final(), nil
}

// prove returns acks of a quorum for the entry below, at one place: members say that
// they do not know whether it is decided. They are given again for the certificate that
// is here, or for one of a later attempt.
func (o *Offering) prove(ctx context.Context, why error) ([]ident.Signed, error) {
	height := o.drv.Height(o.entry.Lane)
	below := o.drv.EntryAt(o.entry.Lane, height)
	// The electorate of a rescue proves nothing by ordinary votes: see DecideLater.
	if height == 0 || below != o.entry.Prev || o.entry.Kind == ledger.KindRescue {
		return nil, why
	}
	e, link, err := o.drv.WholeLink(ctx, o.entry.Lane, height)
	if err != nil {
		return nil, err
	}
	p := o.drv.offerAgain(o.signer, e, link)
	p.only = o.only
	if d, err := p.again(ctx, link.Cert); err == nil {
		return d.acks, nil
	}
	if _, err := p.next(ctx); err != nil {
		return nil, fmt.Errorf("prove entry %.8s: %w", below.Hex(), err)
	}
	// A rival is made final too: a liar that shows it only in reports would else stop every run here.
	d, err := p.Run(ctx)
	if err != nil {
		return nil, fmt.Errorf("prove entry %.8s: %w", below.Hex(), err)
	}
	if p.entry.CID() != below {
		return nil, fmt.Errorf("prove entry %.8s: %w: entry %.8s has taken its place", below.Hex(), poll.ErrFork, p.entry.CID().Hex())
	}
	o.drv.Memory.NoteProof(below, d.acks)
	return d.acks, nil
}

// again hands out a certificate that there is already, for the acks.
func (o *Offering) again(ctx context.Context, cert []byte) (*Decision, error) {
	c, err := ledger.VerifyCertificate(cert, o.drv.Charter())
	if err != nil {
		return nil, err
	}
	o.attempt = c.Attempt
	d := &Decision{drv: o.drv, entry: o.entry, link: o.link, place: o.place(), cert: cert, certificate: c}
	quorum := o.drv.Charter().Quorum()
	answers := poll.Gather(ctx, o.drv.Charter().Members, poll.Wait{Enough: quorum, Limit: poll.WriteLimit}, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, d.certify(ctx, m)
	})
	if have := poll.Succeeded(answers); have < quorum {
		return nil, poll.TooFew(answers, have, quorum)
	}
	return d, nil
}

// combine makes the certificate of a quorum's votes for the entry.
func (o *Offering) combine(votes []ident.Signed) ([]byte, ledger.Certificate, error) {
	if o.rescue.Defined() {
		return ledger.Reaffirm(o.basis, votes, o.drv.Charter())
	}
	return ledger.MakeCertificate(votes, o.drv.Charter())
}
