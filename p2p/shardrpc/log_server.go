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

// LogSession is a Session that also keeps logs; see logs.Holder for what its methods promise. Names and spans
// are within the limits of package logs. Its errors may wrap the sentinels of that package too.
type LogSession interface {
	// AppendLog reads all size bytes from r before it returns nil.
	AppendLog(ctx context.Context, n logs.Name, offset, size int64, r io.Reader) error
	FenceLogs(ctx context.Context, lane ident.PublicKey, epoch uint64, order ident.Signed) error
	ListLogs(ctx context.Context, q logs.Query) (logs.Listing, error)
	ReadLog(ctx context.Context, n logs.Name, w io.Writer, offset, size int64) error
	CloseLog(ctx context.Context, n logs.Name, c logs.Closing) error
	// TakeLog stores another node's file of size bytes, if its hash is the one that n.Copy names.
	TakeLog(ctx context.Context, n logs.Name, size int64, r io.Reader) error
}

// log serves a request about logs, or returns errNoVerb itself.
func (v *visit) log(ctx context.Context, x *rpc.Exchange, verb string, request []byte) (err error) {
	s, ok := v.session.(LogSession)
	if !ok {
		return errNoVerb
	}
	switch verb {
	case opAppend, opHandover:
		err = receiveLog(ctx, x, s, request)
	case opFence:
		err = fenceLogs(ctx, x, s, request)
	case opLogs:
		err = v.listLogs(ctx, x, s, request)
	case opRead:
		err = readLog(ctx, x, s, request)
	case opClose:
		err = v.closeLog(ctx, x, s, request)
	default:
		return errNoVerb
	}
	return asShardError(err)
}

// asShardError gives the errors of package logs the names that the table of refusals has for them.
func asShardError(err error) error {
	switch {
	case errors.Is(err, logs.ErrNotFound):
		return alias{err, ErrNotFound}
	case errors.Is(err, logs.ErrFull):
		return alias{err, ErrFull}
	}
	return err
}

func receiveLog(ctx context.Context, x *rpc.Exchange, s LogSession, request []byte) error {
	m, err := parseSpan(request)
	if err != nil {
		return err
	}
	if err := x.Expect(logBounds, m.N); err != nil {
		return err
	}
	if err := storeSpan(ctx, x, s, m, x.Row()); err != nil {
		return err
	}
	return x.Answer(okAnswer{})
}

// storeSpan carries out an append or a handover that has been checked, with the bytes in r.
func storeSpan(ctx context.Context, x *rpc.Exchange, s LogSession, m spanRequest, r io.Reader) (err error) {
	if m.Frees {
		ctx = logs.MarkFreeing(ctx)
	}
	span := &io.LimitedReader{R: r, N: int64(m.N)}
	if m.Op == opAppend {
		err = s.AppendLog(ctx, m.Log.name(), int64(m.Off), int64(m.N), heldReader{span, x})
	} else {
		err = s.TakeLog(ctx, m.Log.name(), int64(m.N), span)
	}
	if err == nil && span.N > 0 {
		return fmt.Errorf("%w: a log's bytes were not read", ErrInternal)
	}
	return err
}

// heldReader counts what it reads as the request's memory: an append is written only when all of it is here.
type heldReader struct {
	io.Reader
	x *rpc.Exchange
}

func (r heldReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if busy := r.x.Hold(int64(n)); busy != nil {
		return 0, busy
	}
	return n, err
}

func fenceLogs(ctx context.Context, x *rpc.Exchange, s LogSession, request []byte) error {
	var m fenceRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	if m.Lane.IsZero() || m.Epoch > logs.MaxNumber {
		return fmt.Errorf("%w: invalid lane or epoch", ErrBadRequest)
	}
	if err := s.FenceLogs(ctx, m.Lane, m.Epoch, m.Order); err != nil {
		return err
	}
	return x.Answer(okAnswer{})
}

func (v *visit) listLogs(ctx context.Context, x *rpc.Exchange, s LogSession, request []byte) error {
	var m logsRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	if err := x.Work(ctx, v.lists); err != nil {
		return err
	}
	l, err := s.ListLogs(ctx, logs.Query{From: m.From.name(), Uncovered: m.Uncovered, Writer: m.Writer})
	if err != nil {
		return err
	}
	p, err := encodeFiles(l.Files)
	if err != nil {
		return err
	}
	return x.Answer(logsAnswer{
		More: l.More, Fenced: l.Fenced, Silent: l.Silent, Room: l.Room, Freeing: l.ForFreeing, Failing: l.Failing, Parts: []uint64{uint64(len(p))},
		Abandoned: l.Abandoned,
	}, p)
}

func readLog(ctx context.Context, x *rpc.Exchange, s LogSession, request []byte) error {
	m, err := parseSpan(request)
	if err != nil {
		return err
	}
	return x.Stream(okAnswer{}, int64(m.N), func(w io.Writer) error {
		return s.ReadLog(ctx, m.Log.name(), w, int64(m.Off), int64(m.N))
	})
}

// closeLog takes turns of its own: a short request has the node copy and hash a whole row.
func (v *visit) closeLog(ctx context.Context, x *rpc.Exchange, s LogSession, request []byte) error {
	m, err := parseClose(request)
	if err != nil {
		return err
	}
	if err := x.Work(ctx, v.closes); err != nil {
		return err
	}
	c := logs.Closing{Nonce: m.Nonce, Descriptor: m.Descriptor, Index: int(m.Index), Size: int64(m.Size), Suffix: m.Suffix}
	if err := s.CloseLog(ctx, m.Log.name(), c); err != nil {
		return err
	}
	return x.Answer(okAnswer{})
}
