package shardserver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/repair"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/diskshare"
)

// This file holds the rule of when a node builds a row for a device, and from which nodes.

// buildLimit ends a build before the device's minute for an answer does.
const buildLimit = 45 * time.Second

// Building is what a node needs whose operator lets it build rows.
type Building struct {
	Builder *repair.Builder
	// Holder reaches another node's shelf as this node, within its bandwidth limits. It must not note how reads go.
	Holder func(chain ledger.Chain, node ident.PublicKey) shardrpc.Holder
	// Offers reports whether another node's operator has opted in too.
	Offers func(ctx context.Context, node ident.PublicKey) bool
	Log    *slog.Logger

	ration buildRation
}

var _ shardrpc.BuildSession = (*session)(nil)

// Build implements shardrpc.BuildSession. The row goes the way of a put, so a receipt means the same for both.
//
// SPEC: A failed build MUST NOT count against a source, nor mark the segment as ill-coded.
func (s *session) Build(ctx context.Context, order shardrpc.Build) error {
	if s.steward() || order.Nonce == (shardrpc.Nonce{}) {
		return fmt.Errorf("%w: rows are built only for a device's commit", shardrpc.ErrForbidden)
	}
	if s.Building == nil {
		return shardrpc.ErrNotBuilt
	}
	d, err := order.Parse()
	if err != nil {
		return err
	}
	key := s.key(shardrpc.Ref{Segment: ident.SumDagCBOR(order.Descriptor), Index: order.Index})
	var chain ledger.Chain
	var end func(stored bool)
	err = s.use(ctx, func(p *volume.Stores) (err error) {
		if chain, err = s.mayBuild(ctx, p, order.Nonce, key, d.RowSize()); err != nil {
			return err
		}
		end, err = s.Building.ration.begin(s.peer, key, s.Now)
		return s.notBuilt(key, err)
	})
	if err == nil {
		err = s.notBuilt(key, s.build(ctx, chain, key, order))
	}
	if end != nil {
		end(err == nil)
	}
	return err
}

// notBuilt hides a cause from the device: a source's refusal must not pass for this node's.
func (s *session) notBuilt(key store.Key, cause error) error {
	if cause == nil {
		return nil
	}
	s.Building.Log.Debug("row not built", "shard", key.String(), "error", cause)
	return shardrpc.ErrNotBuilt
}

// mayBuild refuses what a put would refuse, before anything is fetched. It returns this member's charters.
func (s *session) mayBuild(ctx context.Context, p *volume.Stores, nonce shardrpc.Nonce, key store.Key, size int64) (ledger.Chain, error) {
	if err := errors.Join(s.writer(nonce), notErased(p, key)); err != nil {
		return ledger.Chain{}, err
	}
	chain, err := p.Member.Chain(s.vault)
	if err != nil {
		return chain, s.notBuilt(key, err)
	}
	if _, member := chain.Current().MemberByNode(s.Keys.Cert.Node); !member {
		return chain, shardrpc.ErrNotBuilt
	}
	release, err := s.reserveNew(ctx, p, size, true, diskshare.Backup)
	if err != nil {
		return chain, err
	}
	release() // the put reserves again
	return chain, nil
}

// build runs within the ration.
func (s *session) build(ctx context.Context, chain ledger.Chain, key store.Key, order shardrpc.Build) error {
	limited, cancel := context.WithTimeout(ctx, buildLimit)
	defer cancel()
	if err := s.lacks(limited, key); err != nil {
		return err
	}
	holders := map[ident.PublicKey]shardrpc.Holder{}
	for _, from := range order.Sources {
		h, err := s.source(limited, chain, from.Node)
		if err != nil {
			return err
		}
		holders[from.Node] = h
	}
	return s.Building.Builder.Build(limited, order, func(node ident.PublicKey) shardrpc.Holder { return holders[node] }, func(row []byte) error {
		err := s.put(ctx, order.Nonce, order.Index, order.Descriptor, func() (io.Reader, func(), error) { return bytes.NewReader(row), func() {}, nil })
		if err == nil {
			s.Meters.Built.Add(float64(len(row)))
		}
		return err
	})
}

// lacks refuses a shard that is in the book: building it again would fetch rows and charge nothing.
func (s *session) lacks(ctx context.Context, key store.Key) error {
	return s.use(ctx, func(p *volume.Stores) error {
		_, known, err := p.Book.Get(key)
		if known {
			return errors.New("the shard is here already")
		}
		return err
	})
}

// source returns the shelf of a node that the charter admits and whose operator has opted in.
func (s *session) source(ctx context.Context, chain ledger.Chain, node ident.PublicKey) (shardrpc.Holder, error) {
	if node == s.Keys.Cert.Node {
		own, err := s.OpenLocal(ctx, s.vault, shardrpc.Shown(chain.Charters()))
		return shardrpc.Local(own), err
	}
	if _, member := chain.Current().MemberByNode(node); !member {
		if operator := s.Operator(ctx, node); operator.IsZero() || !chain.Current().Admits(operator) {
			return nil, fmt.Errorf("the rule set does not admit source %s", node.Short())
		}
	}
	if !s.Building.Offers(ctx, node) {
		return nil, fmt.Errorf("source %s has not opted in", node.Short())
	}
	return s.Building.Holder(chain, node), nil
}
