package friendrpc

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"

	"holdfast/internal/wire"
)

// exchange is one request at the server.
type exchange struct {
	*visit
	request
	in  *bufio.Reader
	out io.Writer
}

// handle answers the request of a stream. The client resets the stream when it has the answer, which also ends an upload
// that was refused. Until then all that it sends is read, so that none of it piles up.
func (v *visit) handle(ctx context.Context, stream *metered) {
	defer stream.Reset()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	x := exchange{visit: v, in: bufio.NewReader(stream), out: stream}
	drained := make(chan struct{})
	drain := func() {
		defer close(drained)
		defer cancel()
		io.Copy(io.Discard, stream.Stream)
	}
	var err error
	x.request, err = readRequest(x.in)
	hasContent := err == nil && x.Op == opPut
	if !hasContent {
		go drain()
	}
	if err == nil {
		err = x.answer(ctx)
	}
	if hasContent {
		go drain()
	}
	if err != nil && !errors.As(err, new(LineError)) {
		x.send(answer{Refusal: x.refuse(ctx, err)})
	}
	stream.Close()
	<-drained
}

// refuse logs the failures that the friend can do something about.
func (x exchange) refuse(ctx context.Context, err error) refusal {
	number := refusalOf(err)
	if isFault := number == failed || errors.Is(err, ErrDamaged); isFault && ctx.Err() == nil {
		x.server.config.Log.Warn("request failed", "space", x.space.String(), "request", string(x.Op), "name", x.Name, "error", err)
	}
	return number
}

func (x exchange) send(a answer) error {
	p, err := wire.Encode(a)
	if err != nil {
		return err
	}
	return broken(wire.WriteFrame(x.out, p))
}

// answer sends nothing if it returns an error, unless that is a LineError.
func (x exchange) answer(ctx context.Context) error {
	space, right, err := x.open(x.needs())
	if err != nil {
		return err
	}
	var a answer
	switch x.Op {
	case opGet:
		return x.get(ctx, space)
	case opList:
		return x.list(ctx, space)
	case opPut:
		a, err = x.put(ctx, space)
	case opState:
		a, err = stateOf(space, right)
	case opLockedUntil:
		until, unread := space.LockedUntil(ctx, x.Name, x.ID)
		a.Until, err = seconds(until), unread
	case opReport:
		a, err = x.hear()
	case opLock:
		err = space.Lock(ctx, x.Name, x.ID, timeOf(x.Until))
	case opDelete:
		err = space.Delete(ctx, x.Name, x.ID)
	}
	if err != nil {
		return err
	}
	return x.send(a)
}

func stateOf(space Keys, right Right) (answer, error) {
	s, err := space.State()
	return answer{Right: right, Offer: s.Offer, Used: s.Used, Found: s.Found, Limit: s.Limit, Until: seconds(s.Ends)}, err
}

func (x exchange) put(ctx context.Context, space Objects) (answer, error) {
	content := &upload{from: x.in, left: x.Size, mayFinish: func() error {
		_, _, err := x.open(MayWrite)
		return err
	}}
	v, err := space.Put(ctx, x.Name, x.Size, content, timeOf(x.Until))
	if content.failure != nil {
		return answer{}, content.failure
	}
	return answer{Versions: []listed{listedOf(v)}}, err
}

// upload is the content of a put. It ends only after all its bytes, and withholds the last ones from a key that has lost its right.
type upload struct {
	from      io.Reader
	left      int64
	mayFinish func() error
	failure   error
}

func (u *upload) Read(p []byte) (int, error) {
	if u.failure != nil {
		return 0, u.failure
	}
	if u.left == 0 {
		return 0, io.EOF
	}
	n, err := io.ReadFull(u.from, p[:min(int64(len(p)), u.left)])
	u.left -= int64(n)
	u.failure = broken(err)
	if u.left == 0 {
		u.failure = u.mayFinish()
	}
	if u.failure != nil {
		return 0, u.failure
	}
	return n, nil
}

// get sends each piece after a byte that is 0. If the disk fails, that byte is a refusal, and the last.
func (x exchange) get(ctx context.Context, space Objects) error {
	content, size, err := space.Get(ctx, x.Name, x.ID, x.Offset)
	if err != nil {
		return err
	}
	defer content.Close()
	left := min(max(size-x.Offset, 0), x.Size)
	if err := x.send(answer{Size: left}); err != nil {
		return err
	}
	for buffer := make([]byte, 1+min(left, pieceSize)); left > 0; left -= pieceSize {
		piece := buffer[:1+min(left, pieceSize)]
		if _, err := io.ReadFull(content, piece[1:]); err != nil {
			piece, left = []byte{byte(x.refuse(ctx, fmt.Errorf("%w: %w", ErrDamaged, err)))}, 0
		}
		if _, err := x.out.Write(piece); err != nil {
			return broken(err)
		}
	}
	return nil
}

// list fills the page, since a client takes a short one only at the end.
func (x exchange) list(ctx context.Context, space Objects) error {
	select {
	case x.pages <- struct{}{}:
		defer func() { <-x.pages }()
	case <-ctx.Done():
		return ctx.Err()
	}
	a := answer{Next: x.After}
	for more := true; more; more = len(a.Next) > 0 && len(a.Versions) < PageSize {
		page, next, err := space.List(ctx, x.Name, string(a.Next), PageSize-len(a.Versions))
		if err != nil || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		for _, v := range page {
			a.Versions = append(a.Versions, listedOf(v))
		}
		a.Next = []byte(next)
	}
	return x.send(a)
}
