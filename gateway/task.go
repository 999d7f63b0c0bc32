package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/internal/bg"
	"holdfast/p2p/poll"
)

const (
	// writableTime is how long a task waits for a store that accepts no writes.
	writableTime = 30 * time.Second
	// closeTime is how long a command that was interrupted may take for its commit.
	closeTime = 25 * time.Second
)

// Task is work on a store that a command asks for. It runs in the gateway that writes on this machine, or,
// without one, in the command's own process. In and Out travel as JSON. Each task is listed in tasks.
type Task[In, Out any] struct {
	Name   string
	Writes bool
	// Run may be called for several commands at once. Its result counts also beside an error.
	Run func(ctx context.Context, s *bucketvault.Store, in In, streams Streams) (Out, error)
}

// Streams are what a task reads and writes beside its arguments and its result. A caller may leave either nil.
type Streams struct {
	Input  io.Reader
	Output io.Writer
}

// anyTask is a Task whose types the control channel need not know.
type anyTask interface {
	name() string
	answer(ctx context.Context, s *bucketvault.Store, in []byte, streams Streams) (out []byte, err error)
}

func (t Task[In, Out]) name() string { return t.Name }

func (t Task[In, Out]) answer(ctx context.Context, s *bucketvault.Store, args []byte, streams Streams) ([]byte, error) {
	var in In
	if err := json.Unmarshal(args, &in); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOtherVersion, err)
	}
	out, err := t.run(ctx, s, in, streams)
	result, unfit := json.Marshal(out)
	return result, errors.Join(err, unfit)
}

func (t Task[In, Out]) run(ctx context.Context, s *bucketvault.Store, in In, streams Streams) (out Out, err error) {
	if t.Writes {
		if err := awaitWritable(ctx, s); err != nil {
			return out, err
		}
	}
	unsure := s.State().Unsure
	if out, err = t.Run(ctx, s, in, streams); isAbsence(err) && (unsure || s.State().Unsure) {
		err = poll.Absent("it is not in the newest state that can be read", err, table.ErrUnavailable)
	}
	return out, err
}

// isAbsence reports whether an error says that the table lacks something.
func isAbsence(err error) bool {
	return slices.ContainsFunc([]error{
		tablestore.ErrNoTable, bucket.ErrNoBucket, bucket.ErrNoKey, bucket.ErrNoVersion,
		ErrNoRoot, dag.ErrIncomplete, ipfs.ErrNoPin, ipfs.ErrNotKept, ipfs.ErrNotPublished,
	}, func(absence error) bool { return errors.Is(err, absence) })
}

// awaitWritable sits out a stall or a restart of the journal.
func awaitWritable(ctx context.Context, s *bucketvault.Store) error {
	for began := time.Now(); ; {
		switch now := s.Stats(); {
		case now.Writable:
			return nil
		case now.Standby, errors.Is(now.Trouble, tablestore.ErrOtherWriter):
			return now.Trouble
		case time.Since(began) > writableTime:
			return fmt.Errorf("%w: %s", ErrNotWritable, now.Why)
		case !bg.Sleep(ctx, lockEvery):
			return ctx.Err()
		}
	}
}

// ErrNotWritable says that a task has not begun, because the store accepts no writes now.
var ErrNotWritable = errors.New("buckets cannot be changed now")

// Client runs tasks for one command, one at a time.
type Client struct {
	cfg     Config
	running *place             // either this
	store   *bucketvault.Store // or this
	unlock  func()
}

// Connect finds the gateway that writes on this machine. Without one it opens the store until Close, as
// the vault's writer unless c.ReadOnly is set.
func Connect(ctx context.Context, c Config) (_ *Client, err error) {
	c.Options = c.Options.WithDefaults()
	client := &Client{cfg: c, unlock: func() {}}
	if c.ReadOnly {
		client.running = c.running(ctx)
	} else if unlock, running, err := c.enter(ctx); err != nil {
		return nil, err
	} else if client.running = running; running == nil {
		client.unlock = unlock
	}
	if client.running == nil {
		if client.store, err = c.open(ctx); err != nil {
			client.unlock()
			return nil, err
		}
	}
	return client, nil
}

// Door returns the URL of a door of the gateway that runs the tasks; empty if there is none.
func (c *Client) Door(name string) string {
	if c.running == nil {
		return ""
	}
	return c.running.Doors[name]
}

// Close commits what the client has written as the writer. If ctx ends, it still has some seconds for that.
// An error loses nothing that a task has written.
func (c *Client) Close(ctx context.Context) error {
	defer c.unlock()
	if c.store == nil {
		return nil
	}
	closing, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	go func() {
		select {
		case <-ctx.Done():
			bg.Sleep(closing, closeTime)
			cancel()
		case <-closing.Done():
		}
	}()
	c.cfg.holdBeforeStop(closing, c.store)
	return c.store.Close(closing)
}

// Do runs a task. If the gateway stops meanwhile, the error is ErrBrokenOff, and part of the task may have been done.
func (t Task[In, Out]) Do(ctx context.Context, c *Client, in In, streams Streams) (out Out, err error) {
	if streams.Input == nil {
		streams.Input = strings.NewReader("")
	}
	if streams.Output == nil {
		streams.Output = io.Discard
	}
	if t.Writes && c.cfg.ReadOnly {
		return out, table.ErrReadOnly
	}
	if c.store != nil {
		return t.run(ctx, c.store, in, streams)
	}
	args, err := json.Marshal(in)
	if err != nil {
		return out, err
	}
	end, err := c.call(ctx, t.Name, args, streams)
	if err != nil {
		return out, err
	}
	if len(end.Result) > 0 {
		if err := json.Unmarshal(end.Result, &out); err != nil {
			return out, fmt.Errorf("%w: %w", ErrOtherVersion, err)
		}
	}
	return out, end.err(c.cfg.sentinels())
}
