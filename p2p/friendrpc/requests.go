package friendrpc

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
)

// State returns what the space says of itself, and the key's right.
func (c *Client) State(ctx context.Context) (State, Right, error) {
	a, err := c.ask(ctx, request{Op: opState}, maxMessage)
	return State{Offer: a.Offer, Used: a.Used, Found: a.Found, Limit: a.Limit, Ends: timeOf(a.Until)}, a.Right, err
}

// Put stores size bytes as a new version. A refusal ends the upload at once. Content must not fail unless ctx has ended.
func (c *Client) Put(ctx context.Context, name string, size int64, content io.Reader, lockUntil time.Time) (Version, error) {
	endTurn, err := c.takeTurn(ctx, size)
	if err != nil {
		return Version{}, err
	}
	defer endTurn()
	q, err := c.begin(ctx, request{Op: opPut, Name: name, Size: size, Until: seconds(lockUntil)})
	if err != nil {
		return Version{}, err
	}
	sent := make(chan int64, 1)
	go func() {
		n, _ := io.CopyN(q.stream, content, size) // the answer, or its absence, says what went wrong
		endTurn()                                 // the line need not wait for the friend's disk
		sent <- n
	}()
	a, err := q.answer(maxMessage)
	q.end()
	switch n := <-sent; {
	case err != nil:
		return Version{}, err
	case n < size || len(a.Versions) != 1:
		return Version{}, fmt.Errorf("%w: it confirms an upload that it has not received", ErrAnswer)
	}
	v := a.Versions[0].version()
	if v.Name != name || v.Size != size {
		return Version{}, fmt.Errorf("%w: it confirms another upload", ErrAnswer)
	}
	return v, nil
}

// takeTurn waits until an upload may be sent. Its end may be called more than once.
func (c *Client) takeTurn(ctx context.Context, size int64) (end func(), _ error) {
	if size <= largeUpload {
		return func() {}, nil
	}
	select {
	case c.large <- struct{}{}:
		return sync.OnceFunc(func() { <-c.large }), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Get reads at most length bytes of a version, from an offset on. The caller closes the reader.
func (c *Client) Get(ctx context.Context, name, id string, offset, length int64) (io.ReadCloser, error) {
	q, err := c.begin(ctx, request{Op: opGet, Name: name, ID: id, Offset: offset, Size: length})
	if err != nil {
		return nil, err
	}
	a, err := q.answer(maxMessage)
	if err == nil && a.Size > length {
		err = fmt.Errorf("%w: it sends more than was asked for", ErrAnswer)
	}
	if err != nil {
		q.end()
		return nil, err
	}
	d := &download{question: q, left: a.Size, buffer: make([]byte, min(a.Size, pieceSize))}
	// An answer without content is no progress, so the first piece is awaited here.
	if _, err := d.Read(nil); err != nil && err != io.EOF {
		return nil, err
	}
	return d, nil
}

// List returns a page of the versions below a folder. After is empty, or an earlier next. Next is empty at the end.
func (c *Client) List(ctx context.Context, folder, after string) (page []Version, next string, _ error) {
	a, err := c.ask(ctx, request{Op: opList, Name: folder, After: []byte(after)}, maxPage)
	if err != nil {
		return nil, "", err
	}
	if len(a.Next) > 0 && len(a.Versions) < PageSize {
		return nil, "", fmt.Errorf("%w: a page of its listing is short", ErrAnswer)
	}
	for _, l := range a.Versions {
		if !strings.HasPrefix(l.Name, folder) {
			return nil, "", fmt.Errorf("%w: it lists another folder", ErrAnswer)
		}
		page = append(page, l.version())
	}
	return page, string(a.Next), nil
}

// LockedUntil returns the end of a version's lock, or zero.
func (c *Client) LockedUntil(ctx context.Context, name, id string) (time.Time, error) {
	a, err := c.ask(ctx, request{Op: opLockedUntil, Name: name, ID: id}, maxMessage)
	return timeOf(a.Until), err
}

// Lock makes a version's lock end later.
func (c *Client) Lock(ctx context.Context, name, id string, until time.Time) error {
	_, err := c.ask(ctx, request{Op: opLock, Name: name, ID: id, Until: seconds(until)}, maxMessage)
	return err
}

// Delete removes a version whose lock has ended.
func (c *Client) Delete(ctx context.Context, name, id string) error {
	_, err := c.ask(ctx, request{Op: opDelete, Name: name, ID: id}, maxMessage)
	return err
}
