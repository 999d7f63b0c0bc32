package ledgerserver

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

// Accept implements ledgerrpc.Voter.
func (l *Server) Accept(ctx context.Context, charter ident.Signed) (ident.Signed, error) {
	word, err := query(ctx, l, charter.CID(), func(p *volume.Stores) (ident.Signed, error) {
		from, err := l.wanted(ctx, p, charter)
		if err != nil {
			return ident.Signed{}, err
		}
		word, err := p.Member.Accept(charter)
		if err == nil && from != "" {
			err = p.Book.SetSource(charter.CID(), from)
		}
		return word, err
	})
	if err == nil {
		l.OnAccept()
	}
	return word, err
}

// wanted judges whether the operator lets this node keep the ledger of a vault, and whether
// there is a place for it. One that is kept already stays. From is the network that brings a
// new one; "" if it is not new, or listed.
func (l *Server) wanted(ctx context.Context, p *volume.Stores, charter ident.Signed) (from string, err error) {
	first, err := ledger.VerifyFirstCharter(charter)
	if err != nil {
		return "", err
	}
	if _, err := p.Member.Charters(first.ID()); err == nil {
		return "", nil
	}
	if _, err := l.Policy.Quota(first.ID()); err != nil {
		return "", fmt.Errorf("%w: %v", ledger.ErrForbidden, err)
	}
	if err := l.Policy.CheckKept(p, first); err != nil {
		return "", fmt.Errorf("%w: %v", ledger.ErrForbidden, err)
	}
	if !l.Policy.Listed(first.ID()) {
		from = l.Source(ledgerrpc.Asker(ctx))
	}
	if err := p.Book.RoomForLedger(from, p.Member.All(), p.MaxLedgers); err != nil {
		return "", fullError{fmt.Errorf("the member accepts no more vaults: %w", err)}
	}
	if from == "" {
		return "", nil
	}
	return from, l.roomForCharter(p, from, len(charter.Object))
}

// Propose implements ledgerrpc.Voter.
func (l *Server) Propose(ctx context.Context, vault ident.CID, proposal, entry ident.Signed, body []byte) (ident.Signed, error) {
	vote, err := query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) { return p.Member.Propose(vault, proposal, entry, body) })
	if err == nil {
		l.Meters.Votes.Inc()
	}
	return vote, err
}

// Segments implements ledgerrpc.Voter.
func (l *Server) Segments(ctx context.Context, vault ident.CID, nonce [16]byte, segments []ident.CID) (ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) { return p.Member.Segments(vault, nonce, segments) })
}

// Certify implements ledgerrpc.Voter.
func (l *Server) Certify(ctx context.Context, vault ident.CID, certificate []byte) (ident.Signed, error) {
	ack, err := query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) {
		defer l.watchCharter(p, vault)()
		ack, err := p.Member.Certify(vault, certificate)
		var c ledger.Certificate
		if err == nil && wire.Decode(certificate, &c) == nil {
			l.mark(p, vault, c.Entry)
		}
		return ack, err
	})
	if err == nil {
		l.Meters.Acks.Inc()
	}
	return ack, err
}

// Adopt implements ledgerrpc.Voter.
func (l *Server) Adopt(ctx context.Context, vault ident.CID, link, body []byte) error {
	parsed, err := ledger.ParseLink(link)
	if err != nil {
		return err
	}
	parsed.Body = body
	return l.use(ctx, vault, func(p *volume.Stores) error {
		if err := l.roomForSuccession(p, vault, parsed); err != nil {
			return err
		}
		defer l.watchCharter(p, vault)()
		if err := p.Member.Adopt(vault, ledgerrpc.Asker(ctx), parsed); err != nil {
			return err
		}
		l.mark(p, vault, parsed.Entry.CID())
		return nil
	})
}

// watchCharter returns a function that reports it if another charter has come into force meanwhile.
func (l *Server) watchCharter(p *volume.Stores, vault ident.CID) func() {
	before, _ := p.Member.Charter(vault)
	return func() {
		if now, err := p.Member.Charter(vault); err != nil || now.CID() == before.CID() {
			return
		}
		l.behind(vault) // the members that it leaves out are asked soon, and false entries are found
		l.tellNews()
		if l.OnCharter != nil {
			l.OnCharter(vault)
		}
	}
}

// Report implements ledgerrpc.Witness.
func (l *Server) Report(ctx context.Context, vault ident.CID, attempt ident.Signed) (ident.Signed, error) {
	return query(ctx, l, vault, func(p *volume.Stores) (ident.Signed, error) { return p.Member.Report(vault, attempt) })
}

// Evidence implements ledgerrpc.Witness.
func (l *Server) Evidence(ctx context.Context, vault ident.CID) ([][]byte, error) {
	return query(ctx, l, vault, func(p *volume.Stores) ([][]byte, error) { return p.Member.Evidence(vault) })
}

// mark tells the book which shards here belong to a certified entry. If that fails
// they stay provisional, and the members are asked when their time has passed.
func (l *Server) mark(p *volume.Stores, vault, entry ident.CID) {
	segments, err := p.Member.Brought(vault, entry)
	if err == nil {
		err = p.Book.MarkCertified(vault, segments)
	}
	if err != nil {
		l.Log.Warn("shards of a certified entry not marked", "vault", vault.String(), "error", err)
	}
}
