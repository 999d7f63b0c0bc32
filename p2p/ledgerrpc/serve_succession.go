package ledgerrpc

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
)

// keyRequest asks for a vote key; without a vault for one that is to be created.
type keyRequest struct {
	Op    Verb      `cbor:"op"`
	Vault ident.CID `cbor:"vault,omitzero"`
	Nonce [16]byte  `cbor:"nonce"`
}

// lossRequest asks for a member's word that it has lost its votes.
type lossRequest struct {
	Op    Verb         `cbor:"op"`
	Vault ident.CID    `cbor:"vault"`
	Nonce [16]byte     `cbor:"nonce"`
	Grant ident.Signed `cbor:"grant,omitzero"`
}

// successionsRequest asks for charters by their numbers, the second at least.
type successionsRequest struct {
	Op    Verb      `cbor:"op"`
	Vault ident.CID `cbor:"vault"`
	From  int64     `cbor:"from"`
	Short bool      `cbor:"short,omitempty"` // the first alone, without its body
	Zstd  bool      `cbor:"zstd,omitempty"`
}

func (s *server) key(ctx context.Context, x *rpc.Exchange, request []byte) error {
	var m keyRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	if _, err := s.take(ctx, x, Request{Verb: Key, Vault: m.Vault}, nil); err != nil {
		return err
	}
	key, err := s.Successor.Key(ctx, m.Vault, m.Nonce)
	return signed(x, key, err)
}

func (s *server) freeze(ctx context.Context, x *rpc.Exchange, request []byte) error {
	var m vaultRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	parts, err := s.take(ctx, x, Request{Verb: Freeze, Vault: m.Vault, Grant: m.Grant}, m.Parts, maxCharter)
	if err != nil {
		return err
	}
	successor, err := parseSigned(parts[0])
	if err != nil {
		return err
	}
	freeze, err := s.Successor.Freeze(ctx, m.Vault, successor)
	return signed(x, freeze, err)
}

func (s *server) loss(ctx context.Context, x *rpc.Exchange, request []byte) error {
	var m lossRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	if _, err := s.take(ctx, x, Request{Verb: Loss, Vault: m.Vault, Grant: m.Grant}, nil); err != nil {
		return err
	}
	loss, err := s.Successor.Loss(ctx, m.Vault, m.Nonce)
	return signed(x, loss, err)
}

// compressedSuccessions is the size of a compressed page. It is small, since a reader that is cut off loses all of it.
// A larger succession begins a plain page, whose links count as they arrive.
const compressedSuccessions = 128 << 10

func (s *server) successions(ctx context.Context, x *rpc.Exchange, request []byte) error {
	m, err := parseSuccessions(request)
	if err != nil {
		return err
	}
	if _, err := s.take(ctx, x, Request{Verb: Successions, Vault: m.Vault}, nil); err != nil {
		return err
	}
	return s.loadLong(ctx, x, longAnswer{bounds: successionsAnswer, zstd: m.Zstd, most: compressedSuccessions}, func() ([][]byte, error) {
		links, err := s.Successor.Successions(ctx, m.Vault, m.From)
		if err == nil && m.Short && len(links) > 0 {
			return withoutBody(links[0])
		}
		if m.Zstd && len(links) > 0 && len(links[0]) <= compressedSuccessions {
			return pageOf(links, compressedSuccessions), err
		}
		return page(links), err
	})
}

func withoutBody(link []byte) ([][]byte, error) {
	l, err := ledger.ParseLink(link)
	if err != nil {
		return nil, err
	}
	l.Body = nil
	p, err := l.Encode()
	return [][]byte{p}, err
}

func parseSuccessions(p []byte) (successionsRequest, error) {
	var m successionsRequest
	if err := decode(p, &m); err != nil {
		return m, err
	}
	if m.From < 2 {
		return m, fmt.Errorf("%w: the first rule set has no succession", ErrBadRequest)
	}
	return m, nil
}
