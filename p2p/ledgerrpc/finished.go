package ledgerrpc

import (
	"context"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
)

// Archive spares a reader the deletions that are finished. A Docket may implement it; a member need
// not offer it.
type Archive interface {
	// CasesSince is Cases for a reader that has the member's releases up to a number. A member may leave
	// out the cases that these say all about.
	CasesSince(ctx context.Context, vault, after ident.CID, since int64) ([][]byte, error)

	// FinishedSummary describes the finished releases that were requested before a time.
	FinishedSummary(ctx context.Context, vault ident.CID, before time.Time) (ledger.FinishedSummary, error)

	// Finished returns those releases from one of the member's numbers on, and the number to go on with.
	// None means that there are no more.
	Finished(ctx context.Context, vault ident.CID, before time.Time, from int64) (page ledger.FinishedList, next int64, err error)
}

var _ Archive = (*Member)(nil)

// Finished is the verb of Archive.
const Finished Verb = "finished"

// finishedRequest asks for a page, or without From for the summary.
type finishedRequest struct {
	Op     Verb      `cbor:"op"`
	Vault  ident.CID `cbor:"vault"`
	Before int64     `cbor:"before"`
	From   int64     `cbor:"from,omitempty"`
	Zstd   bool      `cbor:"zstd,omitempty"`
}

// finishedAnswer is followed by a page, or by the other releases of a summary.
type finishedAnswer struct {
	Status uint64               `cbor:"status"`
	Parts  []uint64             `cbor:"parts,omitempty"`
	Next   int64                `cbor:"next,omitempty"`
	Digest [ident.HashSize]byte `cbor:"digest,omitzero"`
	Size   int64                `cbor:"size,omitempty"`
	Plain  []uint64             `cbor:"plain,omitempty"` // see compress
}

var (
	othersAnswer = rpc.Bounds{Count: 4096, Each: ledger.MaxReleased, Total: 2 * maxPage}
	finishedPage = rpc.Bounds{Count: 1, Each: maxPage, Total: maxPage}
)

// CasesSince implements Archive.
func (m *Member) CasesSince(ctx context.Context, vault, after ident.CID, since int64) ([][]byte, error) {
	return m.cases(ctx, casesRequest{Op: Cases, Vault: vault, After: after, Since: since})
}

// FinishedSummary implements Archive.
func (m *Member) FinishedSummary(ctx context.Context, vault ident.CID, before time.Time) (sum ledger.FinishedSummary, err error) {
	r := finishedRequest{Op: Finished, Vault: vault, Before: ledger.Millis(before), Zstd: true}
	err = m.finished(ctx, r, othersAnswer, func(a finishedAnswer, parts [][]byte) error {
		sum = ledger.FinishedSummary{Digest: ledger.FinishedDigest{Sum: a.Digest, Size: a.Size}, Last: a.Next - 1}
		last := int64(0)
		for _, p := range parts {
			r, err := ledger.ParseReleased(p)
			if err != nil || r.Seq <= last {
				return fmt.Errorf("%w: deletions are malformed or do not ascend", rpc.ErrProtocol)
			}
			sum.Others, last = append(sum.Others, r), r.Seq
		}
		if a.Size < 0 || a.Next <= last {
			return fmt.Errorf("%w: size or number of a summary", rpc.ErrProtocol)
		}
		return nil
	})
	return sum, err
}

// Finished implements Archive.
func (m *Member) Finished(ctx context.Context, vault ident.CID, before time.Time, from int64) (page ledger.FinishedList, next int64, err error) {
	r := finishedRequest{Op: Finished, Vault: vault, Before: ledger.Millis(before), From: max(from, 1), Zstd: true}
	err = m.finished(ctx, r, finishedPage, func(a finishedAnswer, parts [][]byte) (err error) {
		if len(parts) == 0 {
			return nil
		}
		if page, err = ledger.ParseFinishedList(parts[0]); err != nil || a.Next <= from {
			return fmt.Errorf("%w: finished deletions are malformed or do not ascend", rpc.ErrProtocol)
		}
		next = a.Next
		return nil
	})
	return page, next, err
}

func (m *Member) finished(ctx context.Context, r finishedRequest, b rpc.Bounds, check func(finishedAnswer, [][]byte) error) error {
	err := m.pool.Do(ctx, func(c *rpc.Call) error {
		var a finishedAnswer
		if err := c.Ask(refusals, r, &a); err != nil {
			return err
		}
		got, err := readParts(c, answer{Parts: a.Parts, Plain: a.Plain}, b)
		if err == nil {
			err = check(a, got)
		}
		if err == nil {
			c.Settle()
		}
		return err
	})
	if err != nil {
		return &rpc.PeerError{Peer: m.node, Verb: string(Finished), Err: err}
	}
	return nil
}

func (s *server) finished(ctx context.Context, x *rpc.Exchange, request []byte) error {
	var m finishedRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	archive, ok := s.Docket.(Archive)
	if !ok || m.Before < 0 || m.From < 0 {
		return fmt.Errorf("%w: no finished deletions", ErrBadRequest)
	}
	if _, err := s.take(ctx, x, Request{Verb: Finished, Vault: m.Vault}, nil); err != nil {
		return err
	}
	var a finishedAnswer
	frame := func(sent answer) any {
		a.Parts, a.Plain = sent.Parts, sent.Plain
		return a
	}
	if m.From > 0 {
		return s.loadLong(ctx, x, longAnswer{bounds: finishedPage, zstd: m.Zstd, frame: frame}, func() ([][]byte, error) {
			page, next, err := archive.Finished(ctx, m.Vault, ledger.Time(m.Before), m.From)
			if a.Next = next; len(page) == 0 {
				return nil, err
			}
			return [][]byte{page}, err
		})
	}
	return s.loadLong(ctx, x, longAnswer{bounds: othersAnswer, zstd: m.Zstd, frame: frame}, func() (parts [][]byte, err error) {
		sum, err := archive.FinishedSummary(ctx, m.Vault, ledger.Time(m.Before))
		a = finishedAnswer{Next: sum.Last + 1, Digest: sum.Digest.Sum, Size: sum.Digest.Size}
		for i := 0; err == nil && i < len(sum.Others); i++ {
			var p []byte
			p, err = sum.Others[i].Encode()
			parts = append(parts, p)
		}
		return parts, err
	})
}

// casesSince answers as fully as the Docket can.
func (s *server) casesSince(ctx context.Context, m casesRequest) ([][]byte, error) {
	if archive, ok := s.Docket.(Archive); ok && m.Since > 0 {
		return archive.CasesSince(ctx, m.Vault, m.After, m.Since)
	}
	return s.Docket.Cases(ctx, m.Vault, m.After)
}
