package shardrpc

// This file holds how an append reaches a node of the same process.
//
// SPEC: A gateway hands its appends to the seats of its own process without a stream.
//
// The invariant: a direct append is judged, counted and refused as one on a stream would be. Its caller returns when
// its context ends, whatever the disk does, and the node reads none of the caller's bytes after that.

import (
	"context"
	"io"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/rpc"
)

// directLogs appends to one node's logs under one credential.
type directLogs struct {
	client     *Client
	node       ident.PublicKey
	vault      ident.CID
	credential Credential

	idle atomic.Pointer[directVisit] // a request takes it away, since a session serves one at a time
}

// directVisit stands for a stream: it has one session, and one goroutine of the node. A new goroutine for each
// append would spend much of its time on growing its stack.
type directVisit struct {
	node     *directNode
	requests chan directRequest
	ended    chan struct{}
}

// directRequest is a span that has been checked.
type directRequest struct {
	span   spanRequest
	bytes  *loan
	answer chan error // has room for the one answer
}

// find returns nil if the append needs a stream.
func (d *directLogs) find() *directNode {
	if d == nil {
		return nil
	}
	return d.client.process.Load().find(d.node)
}

// send has the node store a span that has been checked.
func (d *directLogs) send(ctx context.Context, node *directNode, m spanRequest, p []byte) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	lent := &loan{Writer: io.Discard, bytes: p}
	defer lent.end()
	pace.Of(ctx).Open(lent)
	r := directRequest{span: m, bytes: lent, answer: make(chan error, 1)}
	v, err := d.handOver(node, r)
	if err != nil {
		return err
	}
	select {
	case err := <-r.answer:
		d.idle.Store(v)
		return err
	case <-ctx.Done(): // the visit may hang, and gets no further request
		return context.Cause(ctx)
	}
}

// handOver gives a request to the idle visit, or to a new one. It waits for no disk, since an idle visit has answered.
func (d *directLogs) handOver(node *directNode, r directRequest) (*directVisit, error) {
	if v := d.idle.Swap(nil); v != nil && v.node == node {
		select {
		case v.requests <- r:
			return v, nil
		case <-v.ended:
		}
	}
	v := &directVisit{node: node, requests: make(chan directRequest), ended: make(chan struct{})}
	isRunning := node.visits.Go("direct appends", func(ctx context.Context) error {
		d.serve(ctx, v, r)
		return nil
	})
	if !isRunning {
		return nil, rpc.ErrBroken
	}
	return v, nil
}

// serve is the node's side of a visit. It answers r and the requests after it, for as long as a stream would stay open.
func (d *directLogs) serve(ctx context.Context, v *directVisit, r directRequest) {
	defer close(v.ended)
	session, err := d.open(ctx, v.node.Server)
	if err != nil {
		r.answer <- err
		return
	}
	gate := v.node.gate
	idle := time.NewTimer(gate.IdleLimit())
	defer idle.Stop()
	for {
		r.answer <- gate.ServeDirect(ctx, d.client.key, refusals, func(ctx context.Context, x *rpc.Exchange) error {
			return r.store(ctx, x, session)
		})
		idle.Reset(gate.IdleLimit())
		select {
		case r = <-v.requests:
		case <-idle.C:
			return
		case <-ctx.Done():
			return
		}
	}
}

// open shows the credential, as the first request on a stream does.
func (d *directLogs) open(ctx context.Context, s *Server) (Session, error) {
	m, parts, err := authOf(d.vault, d.credential)
	if err != nil {
		return nil, err
	}
	v := &visit{Server: s}
	err = s.gate.ServeDirect(ctx, d.client.key, refusals, func(ctx context.Context, x *rpc.Exchange) error {
		x.Named(opAuth)
		return v.open(ctx, x, m, parts)
	})
	return v.session, err
}

func (r directRequest) store(ctx context.Context, x *rpc.Exchange, s Session) error {
	session, hasLogs := s.(LogSession)
	if !hasLogs {
		return errNoVerb
	}
	x.Named(r.span.Op)
	return asShardError(storeSpan(ctx, x, session, r.span, r.bytes))
}
