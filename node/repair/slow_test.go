package repair

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/shardrpc"
)

// lazy is a site whose members never answer.
type lazy struct{ *site }

func (l lazy) AddPlacement(ctx context.Context, _ ledger.Placement) (have, could int, err error) {
	<-ctx.Done()
	return 0, 4, ctx.Err()
}

// A crew on which others wait gives up what takes too long, be it the rows or their receipts,
// and blames no holder. The one beside it has the time.
func TestNobodyWaitsForSlowNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 8)
		c := s.crew()
		c.Limit = time.Minute
		rows, receipts := s.job(s.segment(1, 2), map[int]int{2: 7}), s.job(s.segment(2, 2), map[int]int{2: 6})
		receipts.Vault = lazy{s}
		s.net.Nodes[7].Delay(40 * time.Second) // with each answer
		began := time.Now()
		c.Work(t.Context(), []Job{rows, receipts}, never())
		if took := time.Since(began); took > 2*c.Limit+batchWait {
			t.Errorf("others wait for %v", took)
		}
		for _, r := range s.results {
			var at *TargetError
			if !r.Slow || !errors.Is(r.Err, ErrSlow) || errors.As(r.Err, &at) {
				t.Errorf("segment %v: %v", r.Segment.CID, r.Err)
			}
		}
		if len(s.results) != 2 {
			t.Errorf("%d results", len(s.results))
		}
		s.results = nil
		c.Beside().Work(t.Context(), []Job{rows}, never())
		if r := s.result(); r.Err != nil || !r.Slow {
			t.Error("beside the others:", r.Err)
		}
	})
}

// dripping is a site whose holders take so long for a receipt. One that announces a long answer can
// send it for hours within the protocol's limits.
type dripping struct {
	*site
	takes time.Duration
}

func (d dripping) Holder(node ident.PublicKey) shardrpc.Holder {
	return slowSigner{d.site.Holder(node), d.takes}
}

// AddPlacement takes a second.
func (d dripping) AddPlacement(ctx context.Context, p ledger.Placement) (have, could int, err error) {
	if err := pass(ctx, time.Second); err != nil {
		return 0, 4, err
	}
	return d.site.AddPlacement(ctx, p)
}

type slowSigner struct {
	shardrpc.Holder
	takes time.Duration
}

func (s slowSigner) Receipt(ctx context.Context, nonce shardrpc.Nonce, refs []shardrpc.Ref) (ident.Signed, error) {
	if err := pass(ctx, s.takes); err != nil {
		return ident.Signed{}, err
	}
	return s.Holder.Receipt(ctx, nonce, refs)
}

func pass(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// No crew waits for receipts without limit. A new holder that uses that time up, or leaves members too
// little of it, has failed: it would else be chosen again for ever, and the shard would stay lost.
func TestSlowReceiptsBlockNoRepair(t *testing.T) {
	for _, takes := range []time.Duration{time.Hour, time.Minute - time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, 8)
			c := s.crew()
			c.Limit = time.Minute
			j := s.job(s.segment(1, 2), map[int]int{2: 7})
			j.Vault = dripping{s, takes}
			c.Beside().Work(t.Context(), []Job{j}, never())
			var at *TargetError
			if r := s.result(); !r.Slow || !errors.As(r.Err, &at) || at.Node != j.To[0].Node {
				t.Errorf("a receipt that takes %v is not held against its signer: %v", takes, r.Err)
			}
		})
	}
}

// A job that still waits for memory when the shift ends is left to the next plan.
func TestNoJobBeginsAfterItsShift(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 8)
		config := s.crew().Config
		config.Memory = 1
		s.net.Nodes[7].Delay(time.Minute)
		soon, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		jobs := []Job{s.job(s.segment(1, 2), map[int]int{2: 7}), s.job(s.segment(2, 2), map[int]int{2: 6})}
		if NewCrew(config).Work(t.Context(), jobs, soon.Done()); len(s.results) != 1 {
			t.Errorf("%d jobs were begun", len(s.results))
		}
	})
}
