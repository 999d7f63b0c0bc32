package friendrpc

import (
	"bufio"
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"holdfast/internal/wire"
	"holdfast/p2p/direct"
)

// question is one request at the client, on a stream of its own.
type question struct {
	stream *metered
	in     *bufio.Reader
	// explain returns the true cause of a LineError, and any other error as it is.
	explain func(error) error
	// end may be called more than once.
	end func()
}

// begin sends a request. The caller ends the question.
func (c *Client) begin(ctx context.Context, r request) (_ *question, err error) {
	if err := r.check(); err != nil {
		return nil, err
	}
	select {
	case c.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	q, err := c.open(ctx)
	if err != nil {
		<-c.slots
		return nil, err
	}
	defer q.stream.progress.await()()
	if err := wire.Send(q.stream, r); err != nil {
		q.end()
		return nil, q.explain(broken(err))
	}
	return q, nil
}

func (c *Client) open(ctx context.Context) (*question, error) {
	conn, err := c.connection(ctx)
	if err != nil {
		return nil, err
	}
	explain := func(err error) error {
		switch {
		case !errors.As(err, new(LineError)):
		case ctx.Err() != nil:
			return ctx.Err()
		case conn.stalled.Load():
			return broken(errStalled)
		}
		return err
	}
	defer conn.progress.await()()
	stream, err := conn.session.Open(ctx)
	if err != nil {
		return nil, explain(broken(err))
	}
	q := &question{stream: &metered{Stream: stream, progress: conn.progress}, explain: explain}
	q.in = bufio.NewReader(q.stream)
	ended := make(chan struct{})
	stop := context.AfterFunc(ctx, func() { conn.abandon(stream, ended) })
	q.end = sync.OnceFunc(func() {
		defer conn.progress.await()() // a reset waits while the friend does not read
		stream.Reset()
		stop()
		close(ended)
		<-c.slots
	})
	return q, nil
}

// abandon ends a stream whose caller has given up. If a dead line holds that up, it ends the connection.
func (c *connection) abandon(stream direct.Stream, ended <-chan struct{}) {
	impatient := time.AfterFunc(abandonLimit, func() { c.session.Close() })
	defer impatient.Stop()
	stream.Reset()
	select {
	case <-ended:
	case <-c.session.Done():
	}
}

func (q *question) answer(limit int) (answer, error) {
	defer q.stream.progress.await()()
	a, err := readAnswer(q.in, limit)
	if !errors.As(err, new(LineError)) {
		q.stream.progress.note()
	}
	return a, q.explain(err)
}

// ask makes a request that has no content in either direction.
func (c *Client) ask(ctx context.Context, r request, limit int) (answer, error) {
	q, err := c.begin(ctx, r)
	if err != nil {
		return answer{}, err
	}
	defer q.end()
	return q.answer(limit)
}

// download is the content of a get. It hands out whole pieces only, so a friend that breaks off after every few bytes
// does not seem to make progress.
type download struct {
	*question
	left    int64 // that has not arrived
	buffer  []byte
	piece   []byte // what has arrived, and is not read yet
	failure error
}

func (d *download) Read(p []byte) (int, error) {
	if len(d.piece) == 0 && d.failure == nil {
		if d.failure = d.explain(d.next()); d.failure != nil {
			d.end()
		}
	}
	if d.failure != nil {
		return 0, d.failure
	}
	n := copy(p, d.piece)
	d.piece = d.piece[n:]
	return n, nil
}

func (d *download) next() error {
	if d.left == 0 {
		return io.EOF
	}
	defer d.stream.progress.await()()
	status, err := d.in.ReadByte()
	if err != nil {
		return broken(err)
	}
	if status != 0 {
		return refusal(status).err()
	}
	piece := d.buffer[:min(d.left, pieceSize)]
	if _, err := io.ReadFull(d.in, piece); err != nil {
		return broken(err)
	}
	d.piece, d.left = piece, d.left-int64(len(piece))
	return nil
}

func (d *download) Close() error {
	d.end()
	return nil
}
