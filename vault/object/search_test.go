package object

import (
	"bytes"
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/shardrpc/shardrpctest"
)

// rowHolder gives one row. Without one it says so, after its delay.
type rowHolder struct {
	shardrpc.Holder
	row   []byte
	delay time.Duration
}

func (h rowHolder) Get(ctx context.Context, ref shardrpc.Ref, want ident.CID, size int64, dst []byte) ([]byte, error) {
	return h.Range(ctx, ref, want, size, 0, size, dst)
}

func (h rowHolder) Range(ctx context.Context, _ shardrpc.Ref, _ ident.CID, _, off, n int64, dst []byte) ([]byte, error) {
	if h.row != nil {
		return append(dst, h.row[off:off+n]...), nil
	}
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(h.delay):
		return nil, shardrpc.ErrLied
	}
}

// A liar names nodes that stall for every row of a 2/4 segment, which is read ten times whole and in part.
func TestSearch(t *testing.T) {
	t.Parallel()
	const stall = searchLimit - time.Second
	sealed := noise(2*searchWidth+1000, 1)
	coder, err := erasure.NewCoder(erasure.Code{K: 2, N: 4})
	wantErr(t, err, nil)
	rows, err := coder.Encode(sealed, [][]byte{make([]byte, len(sealed)/2), make([]byte, len(sealed)/2)})
	wantErr(t, err, nil)
	d, err := coder.Describe(rows, int64(len(sealed)))
	wantErr(t, err, nil)
	for name, c := range map[string]struct {
		holders, others [4]rowHolder
		searches        bool
		want            error
		within          time.Duration
	}{
		"the holders suffice": {holders: [4]rowHolder{2: {row: rows[2]}, 3: {row: rows[3]}}},
		"others have two rows": {
			holders: [4]rowHolder{0: {delay: stall}}, others: [4]rowHolder{1: {row: rows[1]}, 3: {row: rows[3]}},
			searches: true, within: 2 * searchLimit,
		},
		"one row is left": {others: [4]rowHolder{3: {row: rows[3]}}, searches: true, want: ErrLost, within: mostVain + searchLimit},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				nodes := map[ident.PublicKey]rowHolder{}
				node := func(h rowHolder) ident.PublicKey {
					key := shardrpctest.Key(fmt.Sprint("node ", len(nodes)), 0).Public()
					nodes[key] = h
					return key
				}
				var searched atomic.Bool
				others := make([][]ident.PublicKey, 4)
				l := Location{Descriptor: d, Others: func() [][]ident.PublicKey { searched.Store(true); return others }}
				for row := range others {
					l.Nodes = append(l.Nodes, node(c.holders[row]))
					others[row] = []ident.PublicKey{node(rowHolder{delay: stall}), node(rowHolder{delay: stall}), node(c.others[row])}
				}
				r := NewReader(ReaderConfig{Holder: func(key ident.PublicKey) shardrpc.Holder { return nodes[key] }})
				defer r.Close()
				segment, err := newTarget(d.CID(), l)
				wantErr(t, err, nil)
				begun := time.Now()
				for range 10 {
					whole, part := make([]byte, segment.padded()), make([]byte, searchWidth+1000)
					wantErr(t, r.fetchWhole(t.Context(), segment, whole), c.want)
					wantErr(t, r.readRange(t.Context(), segment, 7, part), c.want)
					if c.want == nil && (!bytes.Equal(whole, sealed) || !bytes.HasPrefix(sealed[7:], part)) {
						t.Fatal("other bytes came back")
					}
				}
				if took := time.Since(begun); took > c.within || searched.Load() != c.searches {
					t.Errorf("took %v, searched: %v", took, searched.Load())
				}
			})
		})
	}
}
