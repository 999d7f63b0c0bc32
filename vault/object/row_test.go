package object

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/shardrpc/shardrpctest"
	"holdfast/store"
	"holdfast/store/mem"
)

// provingSession is an older holder of one shard: it answers every range with a proof.
type provingSession struct {
	shardrpc.Session
	shard store.Shard
}

func (s provingSession) Slice(_ context.Context, _ shardrpc.Ref, w io.Writer, off, n int64) error {
	return s.shard.Slice(w, off, n)
}

// bareSession sends these bytes where no proof is demanded.
type bareSession struct {
	provingSession
	bare []byte
}

func (s bareSession) Bare(_ context.Context, _ shardrpc.Ref, w io.Writer, off, n int64) error {
	_, err := w.Write(s.bare[off : off+n])
	return err
}

type oneSession struct{ shardrpc.Session }

func (o oneSession) Open(context.Context, ident.PublicKey, ident.CID, shardrpc.Credential) (shardrpc.Session, error) {
	return o.Session, nil
}

func TestAHolderThatLiesOnlyWithoutProofsIsNamed(t *testing.T) {
	t.Parallel()
	const older, liar = 1, 2
	sealed := noise(100_000, 1)
	coder, err := erasure.NewCoder(erasure.Code{K: 2, N: 4})
	wantErr(t, err, nil)
	rows, err := coder.Encode(sealed, [][]byte{make([]byte, len(sealed)/2), make([]byte, len(sealed)/2)})
	wantErr(t, err, nil)
	d, err := coder.Describe(rows, int64(len(sealed)))
	wantErr(t, err, nil)
	net, shelf, at, vault := pipenet.New(), mem.New(1<<20), Location{Descriptor: d}, ident.SumDagCBOR([]byte("vault"))
	for i, row := range rows {
		key := store.Key{Vault: vault, Segment: d.CID(), Index: i}
		wantErr(t, shelf.Put(t.Context(), key, d.Encode(), bytes.NewReader(row)), nil)
		shard, err := shelf.Open(t.Context(), key)
		wantErr(t, err, nil)
		proving := provingSession{shard: shard}
		sessions := []shardrpc.Session{bareSession{proving, row}, proving, bareSession{proving, rows[0]}, bareSession{proving, row}}
		host := net.Host(shardrpctest.Key("node", i).Public())
		t.Cleanup(host.Close)
		shardrpc.Serve(host, oneSession{sessions[i]}, shardrpc.Limits{})
		at.Nodes = append(at.Nodes, host.Key())
	}
	client := shardrpc.NewClient(net.Host(shardrpctest.Key("device", 0).Public()), shardrpc.Limits{})
	defer client.Close()
	var named []ident.PublicKey
	r := NewReader(ReaderConfig{
		Hedge: unhurried, Locate: func(ident.CID) (Location, error) { return at, nil },
		Holder: func(node ident.PublicKey) shardrpc.Holder { return client.Holder(node, vault, shardrpc.Credential{}) },
		Fault: func(node ident.PublicKey, _ shardrpc.Ref, err error) {
			if errors.Is(err, shardrpc.ErrLied) {
				named = append(named, node)
			}
		},
	})
	defer r.Close()
	for round := range 2 {
		for i, row := range rows {
			got := make([]byte, 20_000)
			wantErr(t, r.ReadUnproven(t.Context(), d.CID(), i, 1234, got, func() {}), nil)
			if right := bytes.HasPrefix(row[1234:], got); right == (i == liar && round == 0) {
				t.Errorf("round %d, row %d (%d is older, %d lies): right is %v", round, i, older, liar, right)
			}
			r.Confirm(t.Context(), d.CID(), i, 1234, got)
		}
	}
	if !slices.Equal(named, at.Nodes[liar:liar+1]) {
		t.Errorf("named as liars: %v", named)
	}
}

// A long range from this machine comes without a proof. Wrong bytes cost one more range, and accuse no lane.
func TestWrongBytesWithoutAProofAreReadAgain(t *testing.T) {
	t.Parallel()
	b, data := newBed(t, erasure.Code{K: 1, N: 2}, 0), noise(20<<20, 1)
	w := b.writer()
	c := b.store(w, data)
	segment := b.finish(w).Segments[0]
	key := store.Key{Vault: b.net.Vault, Segment: segment.CID}
	row, err := b.reader().Whole(t.Context(), segment.CID)
	wantErr(t, err, nil)
	net, shelf := pipenet.New(), mem.New(32<<20)
	wantErr(t, shelf.Put(t.Context(), key, segment.Descriptor, bytes.NewReader(row)), nil)
	shard, err := shelf.Open(t.Context(), key)
	wantErr(t, err, nil)
	host := net.Host(segment.Nodes[0])
	t.Cleanup(host.Close)
	shardrpc.Serve(host, oneSession{bareSession{provingSession{shard: shard}, make([]byte, len(row))}}, shardrpc.Limits{})
	client := shardrpc.NewClient(net.Host(shardrpctest.Key("device", 0).Public()), shardrpc.Limits{})
	defer client.Close()
	line := b.shop(true, fastLink, fastLink, fastLink)
	line.links[1].Near = true
	r := b.reader(func(c *ReaderConfig) {
		c.Line = line
		c.Holder = func(node ident.PublicKey) shardrpc.Holder {
			return client.Holder(node, key.Vault, shardrpc.Credential{})
		}
	})
	size := plainLen(c.Rows)
	b.mustLoad(r, Content{Rows: c.Rows[:rowSize]}, data[:size])
	fetched := int(r.cfg.Counters.Fetched.Load())
	if fetched < 2*size || fetched > 2*size+4*rangeCost || len(b.lies) > 0 {
		t.Errorf("%d bytes were fetched for %d; false places: %v", fetched, size, b.lies)
	}
}
