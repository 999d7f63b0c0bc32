package catchup

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/findings"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

// inquiryShards is how many shards fill a question. The last receipt may bring more.
const inquiryShards = 256

// inquiry asks members, in one run, whether they vouch for the leftovers of one teller.
type inquiry struct {
	*vaultPull
	teller  ledger.Member
	asked   []ledger.Member
	spent   []time.Duration // by each of them; it has half of the inquiry's time
	counted int             // receipts that have come to count
}

// settle counts those of some moves that members vouch for, and reports whether others are left.
func (q *inquiry) settle(ctx context.Context, list []ledgerrpc.Placement) (open bool, err error) {
	var chain ledger.Chain
	err = q.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		chain, err = p.Member.Chain(q.vault)
		return err
	})
	if err != nil {
		return false, err
	}
	var batch []ledgerrpc.Placement
	var shards []ledger.ReceiptShard
	for n, i := range rand.Perm(len(list)) {
		switch err := q.adopt(ctx, list[i], nil); {
		case errors.Is(err, member.ErrKept):
			r, _, err := chain.VerifyCounted(placementOf(list[i]))
			if err != nil {
				return false, err
			}
			batch, shards = append(batch, list[i]), append(shards, r.Shards...)
		case early(err):
			open = true
		case err != nil && !worthless(err):
			return false, err
		}
		if len(shards) < inquiryShards && n+1 < len(list) || len(batch) == 0 {
			continue
		}
		answers := q.askAll(ctx, chain, shards)
		for _, pl := range batch {
			err := q.adopt(ctx, pl, answers)
			if err != nil && !errors.Is(err, member.ErrKept) && !worthless(err) {
				return false, err
			}
			open = open || err != nil
		}
		batch, shards = nil, nil
	}
	return open, nil
}

// adopt returns nil for a placement that counts now, or is superseded.
func (q *inquiry) adopt(ctx context.Context, pl ledgerrpc.Placement, answers []member.Shown) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return q.Volume.Use(ctx, func(p *volume.Stores) error {
		id := pl.Receipt.CID()
		if counts, err := p.Member.Counts(q.vault, id); err != nil || counts {
			return err
		}
		if err := p.Member.AdoptVouched(q.vault, placementOf(pl), q.teller.Operator, answers, q.Takeover.Allowed(p, q.vault)); err != nil {
			return err
		}
		if counts, err := p.Member.Counts(q.vault, id); err != nil || !counts {
			return err
		}
		q.counted++
		return findings.RecordReceipt(p, q.vault, pl)
	})
}

// askAll asks all members at once that have time left, and returns the answers that are whole.
func (q *inquiry) askAll(ctx context.Context, chain ledger.Chain, shards []ledger.ReceiptShard) (answers []member.Shown) {
	var mu sync.Mutex
	var all sync.WaitGroup
	for i, m := range q.asked {
		all.Go(func() {
			began := time.Now()
			ctx, cancel := context.WithTimeout(ctx, q.limit/4-q.spent[i])
			defer cancel()
			shown, err := q.shownBy(ctx, chain, m, shards)
			q.spent[i] += time.Since(began)
			if err == nil {
				mu.Lock()
				defer mu.Unlock()
				answers = append(answers, shown)
			}
		})
	}
	all.Wait()
	return answers
}

// shownBy asks a member what it counts. If that fails it asks for less at once: the answer may be too
// large for the protocol or the line.
func (q *inquiry) shownBy(ctx context.Context, chain ledger.Chain, m ledger.Member, shards []ledger.ReceiptShard) (member.Shown, error) {
	shown := member.NewShown(m.Operator, shards)
	segments := shown.Segments()
	for most := ledger.MaxStates; len(segments) > 0 && ctx.Err() == nil; {
		some := segments[:min(most, len(segments))]
		list, err := ask(ctx, func(ctx context.Context) ([]ledgerrpc.Placement, error) {
			return q.At(m.Node).Placements(ctx, q.vault, some)
		})
		if err != nil && len(some) == 1 {
			return shown, err
		}
		if err != nil {
			most = max(1, len(some)/8)
			continue
		}
		for _, pl := range list {
			if err := errors.Join(ctx.Err(), shown.Add(chain, placementOf(pl))); err != nil {
				return shown, err
			}
		}
		segments = segments[len(some):]
	}
	return shown, ctx.Err()
}
