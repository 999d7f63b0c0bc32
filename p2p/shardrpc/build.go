package shardrpc

import (
	"context"
	"errors"
	"fmt"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/rpc"
)

const opBuild = "build"

// Limits of a build. A builder fetches k rows for the one that the device is charged with.
const (
	MaxSources  = 16       // k
	MaxBuildFor = 40 << 20 // bytes of the segment
)

// ErrNotBuilt says that a node does not build a row, or has failed to. It says nothing about a source or about
// the segment. The device puts the row instead.
var ErrNotBuilt = errors.New("the row was not built")

// Source is a node that holds a row. It has no address: a builder finds nodes by itself.
type Source struct {
	Row  int             `cbor:"i"`
	Node ident.PublicKey `cbor:"node"`
}

// Build asks a node to make a row of k others, and to keep it as if the device had put it.
type Build struct {
	Nonce      Nonce    `cbor:"nonce"`
	Index      int      `cbor:"index"`
	Descriptor []byte   `cbor:"d"`
	Sources    []Source `cbor:"sources"`
}

// Parse returns the descriptor of a build that is within the limits and names k different other rows.
// Its error wraps ErrBadRequest.
func (b Build) Parse() (erasure.Descriptor, error) {
	d, err := erasure.ParseDescriptor(b.Descriptor)
	if err != nil {
		return d, fmt.Errorf("%w: %w", ErrBadRequest, err)
	}
	code := d.Code()
	if code.K > MaxSources || d.Size > MaxBuildFor || len(b.Sources) != code.K || b.Index < 0 || b.Index >= code.N {
		return d, fmt.Errorf("%w: row %d of %d bytes coded %v is not built from %d rows", ErrBadRequest, b.Index, d.Size, code, len(b.Sources))
	}
	named := map[int]bool{b.Index: true}
	for _, s := range b.Sources {
		if s.Row < 0 || s.Row >= code.N || named[s.Row] || s.Node.IsZero() {
			return d, fmt.Errorf("%w: invalid source of row %d", ErrBadRequest, s.Row)
		}
		named[s.Row] = true
	}
	return d, nil
}

// BuildSession is a Session that also builds rows.
type BuildSession interface {
	// Build returns nil only when the shard survives a crash.
	Build(ctx context.Context, b Build) error
}

type buildRequest struct {
	Op string `cbor:"op"`
	Build
}

// Build has a node build a row. Nil means what it means of Holder.Put.
func (c *Client) Build(ctx context.Context, node ident.PublicKey, vault ident.CID, cred Credential, b Build) error {
	return c.remote(node, vault, cred).ask(ctx, opBuild, func(call *rpc.Call) error {
		return call.Ask(refusals, buildRequest{opBuild, b}, nil)
	})
}

func parseBuild(p []byte) (m buildRequest, err error) {
	if err = decode(p, &m); err == nil {
		_, err = m.Parse()
	}
	return m, err
}

func (v *visit) build(ctx context.Context, x *rpc.Exchange, request []byte) error {
	m, err := parseBuild(request)
	if err != nil {
		return err
	}
	s, ok := v.session.(BuildSession)
	if !ok {
		return ErrNotBuilt
	}
	if err := s.Build(ctx, m.Build); err != nil {
		return err
	}
	return x.Answer(okAnswer{})
}
