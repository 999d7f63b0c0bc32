package upkeep

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/node/findings"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
)

// Rereader reads shards that others could not read, as any reader would: whole, by the verb
// that clients use.
type Rereader struct {
	RereaderConfig
	loop *bg.Loop
}

// RereaderConfig holds the dependencies of a Rereader.
type RereaderConfig struct {
	Reads  *ReadLog
	Volume *volume.Volume
	Node   ident.PublicKey // this one
	Log    *slog.Logger
	Holder func(ctx context.Context, vault ident.CID, node ident.PublicKey) (shardrpc.Holder, error)
}

var _ ledgerrpc.Unread = (*Rereader)(nil)

// How often a member reads again, and how much in one run: it must not be possible to keep
// it busy by naming shards.
const (
	rereadPart = 100 // runs within the time after which a shard is withheld
	rereadMin  = 200 * time.Millisecond
	rereadMax  = 10 * time.Minute
	rereadRows = 16
	rereadGood = 4 // reads that go well, and so cost something
)

// NewRereader returns a Rereader that is idle until Run is called.
func NewRereader(config RereaderConfig) *Rereader {
	r := &Rereader{RereaderConfig: config}
	every := min(max(r.Reads.after/rereadPart, rereadMin), rereadMax)
	r.loop = bg.NewLoop("check shards reported unreadable", every, r.runOnce, bg.Log(r.Log), bg.Jitter(every/4))
	return r
}

// Run reads the shards that are due until ctx ends.
func (r *Rereader) Run(ctx context.Context) error { return r.loop.Run(ctx) }

// Unread implements ledgerrpc.Unread. Nobody is believed: what is named is read here.
func (r *Rereader) Unread(ctx context.Context, peer ident.PublicKey, vault ident.CID, shards []ledger.ShardName) ([]ledgerrpc.Readable, error) {
	found := make([]ledgerrpc.Readable, len(shards))
	err := r.Volume.Use(ctx, func(p *volume.Stores) error {
		m, err := p.Member.Custody(vault)
		if err != nil {
			return err
		}
		for i, s := range shards {
			if at, placed := placeOf(m, vault, custody.Shard{Segment: s.Segment, Index: int(s.Index)}); placed && at.Node != r.Node {
				r.Reads.name(peer, at)
				found[i] = r.Reads.found(at)
			}
		}
		return nil
	})
	return found, err
}

// placeOf finds who holds a shard by a member's ledger.
func placeOf(m *custody.Map, vault ident.CID, s custody.Shard) (at findings.ShardAt, placed bool) {
	found, known := m.Find(s.Segment)
	if !known || s.Index < 0 || s.Index >= len(found.Held) || found.Held[s.Index] == custody.Nowhere {
		return at, false
	}
	return findings.ShardAt{Vault: vault, Node: m.Holders()[found.Held[s.Index]].Node, Ref: shardrpc.Ref(s)}, true
}

// runOnce tries some of what is due. How a read went is noted where it is made.
func (r *Rereader) runOnce(ctx context.Context) error {
	good := 0
	for i, at := range r.Reads.due() {
		if i == rereadRows || good == rereadGood || ctx.Err() != nil {
			break
		}
		err := r.read(ctx, at)
		if errors.Is(err, errNotThere) {
			r.Reads.forget(at)
		} else if err == nil {
			good++
		}
	}
	return ctx.Err()
}

var errNotThere = errors.New("the ledger places the shard elsewhere")

// read reads one shard from its holder, if it is still to be there.
func (r *Rereader) read(ctx context.Context, at findings.ShardAt) error {
	var payload ident.CID
	var size int64
	err := r.Volume.Use(ctx, func(p *volume.Stores) error {
		s := custody.Shard(at.Ref)
		m, err := p.Member.Custody(at.Vault)
		if err != nil || !audit.Holds(m, at.Node, s) {
			return errors.Join(errNotThere, err)
		}
		if payload, size, err = payloadOf(p, at.Vault, s); err != nil {
			return errors.Join(errNotThere, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	holder, err := r.Holder(ctx, at.Vault, at.Node)
	if err != nil {
		return err
	}
	_, err = holder.Get(ctx, at.Ref, payload, size, nil)
	return err
}

// Track wraps a holder so that the outcome of each read from it is recorded.
func (r *Rereader) Track(h shardrpc.Holder, vault ident.CID, node ident.PublicKey) shardrpc.Holder {
	return noted{h, r.Reads, vault, node, transfersWith(r.Volume, node)}
}

// noted is another node's shelf whose reads are noted.
type noted struct {
	shardrpc.Holder
	unread *ReadLog
	vault  ident.CID
	node   ident.PublicKey
	went   func(ctx context.Context, good bool) // told of each try that fails for a shard that is withheld
}

// slowest is what a holder has to send, in bytes a second: one that sends a shard for hours
// withholds it.
const slowest = 16 << 10

// patience is after how long a read that was given up for a faster one is worth another try.
const patience = 3 * time.Second

// read runs a read within its time, and notes how it went. One that was not waited for is
// tried again later, if it was slower than a holder may be.
func (n noted) read(ctx context.Context, ref shardrpc.Ref, size int64, f func(ctx context.Context) ([]byte, error)) ([]byte, error) {
	within, cancel := context.WithTimeout(ctx, time.Minute+time.Duration(size/slowest)*time.Second)
	defer cancel()
	begun, at := time.Now(), findings.ShardAt{Vault: n.vault, Node: n.node, Ref: ref}
	p, err := f(within)
	switch {
	case err == nil || !errors.Is(within.Err(), context.Canceled):
		n.unread.tried(at, err == nil)
		if isRefusal(err) && n.unread.withheld(at, n.unread.after/copyPart) {
			n.went(ctx, false)
		}
	case time.Since(begun) >= patience && pace.Of(ctx).Rate() < slowest:
		n.unread.name(ident.PublicKey{}, at)
	}
	return p, err
}

// isRefusal reports whether a holder has answered, and gave nothing. One that is out of reach
// is the audits' business.
func isRefusal(err error) bool {
	return errors.Is(err, shardrpc.ErrBusy) || errors.Is(err, shardrpc.ErrForbidden) || errors.Is(err, shardrpc.ErrInternal)
}

// Get implements shardrpc.Holder.
func (n noted) Get(ctx context.Context, ref shardrpc.Ref, want ident.CID, size int64, dst []byte) ([]byte, error) {
	return n.read(ctx, ref, size, func(ctx context.Context) ([]byte, error) { return n.Holder.Get(ctx, ref, want, size, dst) })
}
