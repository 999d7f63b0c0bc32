package repair

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/shardrpc/shardrpctest"
)

// invented stands for all nodes of a stranger's vault. It counts the rows that are in memory for them.
type invented struct {
	shardrpc.Holder
	row        []byte
	get, put   time.Duration
	open, most atomic.Int64
}

type inventedVault struct {
	*site
	holder *invented
}

func (v inventedVault) Holder(ident.PublicKey) shardrpc.Holder { return v.holder }

func (*invented) Has(context.Context, []shardrpc.Ref) ([]bool, error) { return []bool{false}, nil }

func (*invented) Info(context.Context, ...ident.PublicKey) (shardrpc.Info, error) {
	return shardrpc.Info{}, nil
}

func (h *invented) hold(ctx context.Context, d time.Duration) error {
	defer h.open.Add(-1)
	for n, most := h.open.Add(1), h.most.Load(); n > most && !h.most.CompareAndSwap(most, n); {
		most = h.most.Load()
	}
	return pass(ctx, d)
}

func (h *invented) Get(ctx context.Context, _ shardrpc.Ref, _ ident.CID, _ int64, dst []byte) ([]byte, error) {
	return append(dst, h.row...), h.hold(ctx, h.get)
}

func (h *invented) Put(ctx context.Context, _ shardrpc.Nonce, _ int, _, _ []byte) error {
	return errors.Join(h.hold(ctx, h.put), shardrpc.ErrFull)
}

// job has so many rows of a segment of 1/64 rebuilt from the others.
func (h *invented) job(s *site, lost int) Job {
	g := shardrpctest.NewSegment(s.t, erasure.Code{K: 1, N: 64}, 1024, 1)
	s.descriptors[g.Name()], h.row = g, g.Rows[0]
	j := Job{Vault: inventedVault{s, h}}
	j.Segment.CID, j.Segment.Code, j.Segment.RowSize = g.Name(), g.Parsed.Code(), g.Parsed.RowSize()
	for row := range g.Rows {
		if row < lost {
			j.To = append(j.To, Place{Row: row})
		} else {
			j.From = append(j.From, Place{Row: row})
		}
	}
	return j
}

// Whoever invents a vault chooses its code. Neither hundreds of lost rows nor hundreds of slow sources
// may all be in memory at once: the node would be killed, after each start again.
func TestWideCodesFillNoMemory(t *testing.T) {
	for _, c := range []struct {
		lost int
		get  time.Duration
	}{{63, 0}, {1, 4 * time.Minute}} {
		synctest.Test(t, func(t *testing.T) {
			s, h := newSite(t, 1), &invented{get: c.get, put: time.Second}
			j, config := h.job(s, c.lost), s.crew().Config
			config.Memory = 4 * j.Segment.RowSize
			NewCrew(config).Work(t.Context(), []Job{j}, never())
			if most := h.most.Load(); most < 2 || most > 5 {
				t.Errorf("with %d lost rows, %d are in memory for 4", c.lost, most)
			}
		})
	}
}

// The protocol's deadlines let a new holder take days over one row, while all slow vaults wait.
func TestPatienceHasAnEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, h := newSite(t, 1), &invented{put: 72 * time.Hour}
		c, began := s.crew(), time.Now()
		c.Limit = 5 * time.Minute
		c.Beside().Work(t.Context(), []Job{h.job(s, 1)}, never())
		var at *TargetError
		if r := s.result(); time.Since(began) != 3*time.Hour || !r.Slow || !errors.As(r.Err, &at) {
			t.Errorf("after %v: %v", time.Since(began), r.Err)
		}
	})
}
