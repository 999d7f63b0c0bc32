package holdfast

import (
	"context"
	"fmt"
	"io"

	"holdfast/internal/ident"
)

// Put stores all that r gives as one object, and returns its ID. If reading fails, no object is stored.
// With [ErrLowMargin] the object is stored all the same. After any other error, r may have been read in part.
//
// Calls that wait at the same time share one snapshot if their objects have up to 256 KiB. Each object then has the name
// of its ID there, and deleting the snapshot deletes them all. Each Result counts its own object, and a share of Added.
func (v *Vault) Put(ctx context.Context, r io.Reader) (ID, Result, error) {
	if r == nil {
		return ID{}, Result{}, fmt.Errorf("%w: there is no reader", ErrInvalid)
	}
	p := &put{caller: ctx, source: r}
	ctx, done, err := v.begin(ctx)
	if err != nil {
		return ID{}, Result{}, err
	}
	defer done()
	stored, err := v.put(ctx, p)
	if err != nil {
		return ID{}, Result{}, explain(ctx, err)
	}
	return stored.id, stored.result, stored.shortfall
}

// Get returns the content of an object, which the caller closes. The context applies to reading too.
// Only io.EOF says that the content is whole and matches its ID.
//
// Any number of calls may run at once. A reader that is not read delays no other call.
func (v *Vault) Get(ctx context.Context, id ID) (io.ReadCloser, error) {
	if id.cid.Codec() != ident.Raw {
		return nil, fmt.Errorf("%w: %q is not the ID of an object", ErrInvalid, id)
	}
	caller := ctx
	ctx, done, err := v.begin(caller)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	r, w := io.Pipe()
	ended := make(chan struct{})
	stop := context.AfterFunc(ctx, func() { w.CloseWithError(context.Cause(ctx)) }) // a write waits for the reader
	g := &get{ctx: ctx, id: id, opened: make(chan error, 1), to: w, finish: func(err error) {
		defer close(ended)
		defer done()
		stop()
		w.CloseWithError(explain(ctx, err))
	}}
	v.enqueue(g)
	select {
	case err = <-g.opened:
	case <-caller.Done():
		err = interruption(caller)
	}
	if err != nil {
		cancel(err)
		return nil, err
	}
	return &objectReader{r, cancel, ended}, nil
}

type objectReader struct {
	io.Reader
	cancel context.CancelCauseFunc
	ended  <-chan struct{}
}

func (o *objectReader) Close() error {
	o.cancel(ErrClosed)
	<-o.ended
	return nil
}
