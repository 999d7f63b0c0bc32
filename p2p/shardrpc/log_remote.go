package shardrpc

import (
	"context"
	"errors"
	"fmt"
	"io"

	"holdfast/internal/ident"
	"holdfast/p2p/rpc"
	"holdfast/store/logs"
)

// remoteLogs is a logs.Holder over the wire. Each call is one request.
type remoteLogs struct {
	remote remote
	direct *directLogs // nil if the client calls no node directly
}

func (h remoteLogs) ask(ctx context.Context, verb string, f func(c *rpc.Call) error) error {
	return h.remote.ask(ctx, verb, func(c *rpc.Call) error { return asLogError(f(c)) })
}

// alias is a refusal of the shard protocol that package logs has a name for. It wraps both.
type alias struct{ cause, name error }

func (a alias) Error() string { return a.cause.Error() }

func (a alias) Unwrap() []error { return []error{a.cause, a.name} }

func asLogError(err error) error {
	var refusal *rpc.Refusal
	switch {
	case errors.Is(err, ErrNotFound):
		return alias{logs.ErrNotFound, err}
	case errors.Is(err, ErrFull), errors.Is(err, ErrQuota):
		return alias{err, logs.ErrFull}
	case errors.Is(err, ErrMismatch):
		return alias{err, logs.ErrDiverged}
	case errors.As(err, &refusal) && refusal.Detail == errNoVerb.Error():
		return alias{logs.ErrOldNode, err}
	}
	return err
}

// send asks with a span whose bytes follow. Its check keeps what a node would not read off the wire.
func (h remoteLogs) send(ctx context.Context, m spanRequest, p []byte) error {
	if err := m.check(); err != nil {
		return err
	}
	if node := h.direct.find(); node != nil {
		return h.remote.named(m.Op, asLogError(h.direct.send(ctx, node, m, p)))
	}
	return h.ask(ctx, m.Op, func(c *rpc.Call) error { return c.Ask(refusals, m, nil, p) })
}

// Append implements logs.Holder.
func (h remoteLogs) Append(ctx context.Context, n logs.Name, offset int64, p []byte) error {
	return h.send(ctx, spanRequest{Op: opAppend, Log: nameOf(n), Off: uint64(offset), N: uint64(len(p)), Frees: logs.IsFreeing(ctx)}, p)
}

func (h remoteLogs) handover(ctx context.Context, n logs.Name, file []byte) error {
	n.Copy = logs.CopyOf(ident.SumRaw(file).Hash())
	return h.send(ctx, spanRequest{Op: opHandover, Log: nameOf(n), N: uint64(len(file))}, file)
}

// Fence implements logs.Holder.
func (h remoteLogs) Fence(ctx context.Context, lane ident.PublicKey, epoch uint64, order ident.Signed) error {
	m := fenceRequest{Op: opFence, Lane: lane, Epoch: epoch, Order: order}
	return h.ask(ctx, opFence, func(c *rpc.Call) error { return c.Ask(refusals, m, nil) })
}

// List implements logs.Holder. The files are of the lane, in order, and a page with More is not empty.
func (h remoteLogs) List(ctx context.Context, q logs.Query) (l logs.Listing, err error) {
	m := logsRequest{Op: opLogs, From: nameOf(q.From), Uncovered: q.Uncovered, Writer: q.Writer}
	err = h.ask(ctx, opLogs, func(c *rpc.Call) error {
		var a logsAnswer
		if err := c.Ask(refusals, m, &a); err != nil {
			return err
		}
		parts, err := c.Parts(a.Parts, filesBounds)
		if err != nil {
			return err
		}
		if len(parts) != 1 {
			return fmt.Errorf("%w: no list of logs", rpc.ErrProtocol)
		}
		files, err := parseFiles(parts[0], q.From)
		if err != nil {
			return err
		}
		if a.More && len(files) == 0 {
			return fmt.Errorf("%w: an empty page is not the last", rpc.ErrProtocol)
		}
		l = logs.Listing{Files: files, More: a.More, Fenced: a.Fenced, Silent: a.Silent, Room: a.Room, ForFreeing: a.Freeing, Failing: a.Failing}
		l.Abandoned = a.Abandoned
		return nil
	})
	return l, err
}

// Read implements logs.Holder.
func (h remoteLogs) Read(ctx context.Context, n logs.Name, offset, size int64) ([]byte, error) {
	m := spanRequest{Op: opRead, Log: nameOf(n), Off: uint64(offset), N: uint64(size)}
	if err := m.check(); err != nil {
		return nil, err
	}
	var p []byte
	err := h.ask(ctx, opRead, func(c *rpc.Call) error {
		if err := c.Ask(refusals, m, nil); err != nil {
			return err
		}
		p = make([]byte, size)
		_, err := io.ReadFull(c.Raw(), p)
		return c.Fault(err)
	})
	if err != nil {
		return nil, err
	}
	return p, nil
}

// Close implements logs.Holder.
func (h remoteLogs) Close(ctx context.Context, n logs.Name, c logs.Closing) error {
	m := closeRequest{Op: opClose, Log: nameOf(n), Nonce: c.Nonce, Index: uint64(c.Index), Descriptor: c.Descriptor, Size: uint64(c.Size), Suffix: c.Suffix}
	return h.ask(ctx, opClose, func(c *rpc.Call) error { return c.Ask(refusals, m, nil) })
}

// Put implements logs.Holder.
func (h remoteLogs) Put(ctx context.Context, nonce [16]byte, index int, descriptor, row []byte) error {
	return asLogError(h.remote.Put(ctx, nonce, index, descriptor, row))
}
