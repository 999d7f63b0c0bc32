package ledgerrpc

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
)

// Changes tells other nodes what is new at a member, so that they need not ask for all of it. A member that
// lacks both verbs refuses them with ErrBadRequest.
type Changes interface {
	// SharedWith describes the vaults that a peer shares with the member.
	SharedWith(ctx context.Context, peer ident.PublicKey) (ledger.Summaries, error)

	// Amended returns the cases whose request, or an opinion about it, has arrived since a bookmark.
	Amended(ctx context.Context, vault ident.CID, from ledger.Bookmark) (ledger.Amendments, error)
}

// The verbs of catching up.
const (
	Summaries Verb = "summaries"
	Amended   Verb = "amended"
)

// summariesRequest asks for the list of summaries, unless it is the known one.
type summariesRequest struct {
	Op    Verb               `cbor:"op"`
	Known ledger.Fingerprint `cbor:"known"`
}

type amendedRequest struct {
	Op    Verb            `cbor:"op"`
	Vault ident.CID       `cbor:"vault"`
	From  ledger.Bookmark `cbor:"from,omitzero"`
}

// amendedAnswer is followed by the cases.
type amendedAnswer struct {
	Status uint64          `cbor:"status"`
	Parts  []uint64        `cbor:"parts,omitempty"`
	Gap    bool            `cbor:"gap,omitempty"`
	Next   ledger.Bookmark `cbor:"next"`
}

const maxSummaries = uint64(ledger.MaxSummaries * ledger.SummarySize)

var (
	summariesBounds = rpc.Bounds{Count: 1, Each: maxSummaries, Total: maxSummaries}
	amendedBounds   = rpc.Bounds{Count: ledger.MaxAmended, Each: ledger.MaxAmendedBytes, Total: ledger.MaxAmendedBytes}
)

func (s *server) changes(ctx context.Context, x *rpc.Exchange, op Verb, request []byte) error {
	switch {
	case s.Changes == nil:
		return fmt.Errorf("%w: no such verb", ErrBadRequest)
	case op == Summaries:
		return s.summaries(ctx, x, request)
	}
	return s.amended(ctx, x, request)
}

func (s *server) summaries(ctx context.Context, x *rpc.Exchange, request []byte) error {
	var m summariesRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	if _, err := s.take(ctx, x, Request{Verb: Summaries}, nil); err != nil {
		return err
	}
	return s.load(ctx, x, summariesBounds, func() ([][]byte, error) {
		list, err := s.Changes.SharedWith(ctx, x.Peer())
		if err != nil || list.Fingerprint() == m.Known {
			return nil, err
		}
		return [][]byte{list.Bytes()}, nil
	})
}

func (s *server) amended(ctx context.Context, x *rpc.Exchange, request []byte) error {
	var m amendedRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	if _, err := s.take(ctx, x, Request{Verb: Amended, Vault: m.Vault}, nil); err != nil {
		return err
	}
	var a ledger.Amendments
	return s.loadAs(ctx, x, amendedBounds, func() (_ [][]byte, err error) {
		a, err = s.Changes.Amended(ctx, m.Vault, m.From)
		return a.Cases, err
	}, func(lengths []uint64) any { return amendedAnswer{Parts: lengths, Gap: a.Gap, Next: a.Next} })
}

// Summaries returns the member's list of the vaults that this node shares with it. If that is still the
// known one, it is not sent again.
func (m *Member) Summaries(ctx context.Context, known ledger.Summaries) (ledger.Summaries, error) {
	list := known
	err := m.ask(ctx, Summaries, summariesRequest{Summaries, known.Fingerprint()}, nil, summariesBounds, func(got [][]byte) (err error) {
		if len(got) == 0 {
			return nil
		}
		if list, err = ledger.ParseSummaries(got[0]); err != nil {
			return fmt.Errorf("%w: %w", rpc.ErrProtocol, err)
		}
		return nil
	})
	return list, err
}

// Amended returns what Changes.Amended does at the member. The cases are the caller's to parse.
func (m *Member) Amended(ctx context.Context, vault ident.CID, from ledger.Bookmark) (got ledger.Amendments, err error) {
	err = m.pool.Do(ctx, func(c *rpc.Call) (err error) {
		var a amendedAnswer
		if err := c.Ask(refusals, amendedRequest{Amended, vault, from}, &a); err != nil {
			return err
		}
		if got.Cases, err = c.Parts(a.Parts, amendedBounds); err != nil {
			return err
		}
		got.Gap, got.Next = a.Gap, a.Next
		c.Settle()
		return nil
	})
	if err != nil {
		return ledger.Amendments{}, &rpc.PeerError{Peer: m.node, Verb: string(Amended), Err: err}
	}
	return got, nil
}
