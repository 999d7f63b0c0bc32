package pace_test

import (
	"context"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/rpc"
	"holdfast/p2p/rpc/pipenet"
)

// oneStream returns a download of so many bytes from a node that has one stream, and sends a byte after each pause.
func oneStream(pause time.Duration) func(ctx context.Context, size int64) error {
	pool := rpc.NewPool(rpc.Limits{Streams: 1}, nil, func(ctx context.Context) (rpc.Stream, error) {
		ours, theirs := pipenet.Pipe(ident.PublicKey{1}, ident.PublicKey{2})
		go func() {
			for {
				select {
				case <-ctx.Done():
					return
				case <-time.After(pause):
				}
				if _, err := theirs.Write([]byte{0}); err != nil {
					return
				}
			}
		}()
		return ours, nil
	})
	return func(ctx context.Context, size int64) error {
		return pool.Do(ctx, func(c *rpc.Call) error {
			_, err := io.CopyN(io.Discard, pace.Of(ctx).Reader(c.Raw()), size)
			return err
		})
	}
}

// A fetch that waits for a stream is as silent as its node, and a spare must win a trial to replace it.
func TestFetchInTheOwnQueue(t *testing.T) {
	const size, working, never = 20, time.Second / 2, time.Hour
	for name, c := range map[string]struct {
		first, spare time.Duration // their pauses
		winner       int
		most         time.Duration
	}{
		"the spare hangs": {working, never, 0, 2 * size * working},
		"the spare works": {working, working, 1, 3*time.Second + size*working},
		"the node hangs":  {never, working, 1, 3*time.Second + size*working},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			var ahead sync.WaitGroup
			defer ahead.Wait()
			defer cancel()
			from := []func(context.Context, int64) error{oneStream(c.first), oneStream(c.spare)}
			ahead.Go(func() {
				if err := from[0](ctx, size); err != nil && ctx.Err() == nil {
					t.Error(err)
				}
			})
			synctest.Wait()
			var asked [2]int
			g := pace.Gathering{Sources: []ident.PublicKey{{1}, {2}}, Needed: 1, Size: size, Trials: new(pace.Trials)}
			g.Fetch = func(ctx context.Context, source int) error {
				asked[source]++
				err := from[source](ctx, size)
				if source == 0 && pace.Of(ctx).Rate() == 0 {
					t.Errorf("%s: the wait counts as the node's rate", name)
				}
				return err
			}
			begun := time.Now()
			have, _ := g.Run(ctx)
			if took := time.Since(begun); have != 1 || asked[c.winner] != 1 || took > c.most+working {
				t.Errorf("%s: %d rows after %v and %v fetches", name, have, took, asked)
			}
		})
	}
}

func TestRequestThatDialsIsFar(t *testing.T) {
	ctx, meter := pace.StartDownload(t.Context(), 1)
	pool := rpc.NewPool(rpc.Limits{}, nil, func(context.Context) (rpc.Stream, error) { return nil, rpc.ErrTimeout })
	if err := pool.Do(ctx, nil); err == nil || !meter.IsFar() {
		t.Errorf("far: %v, after %v", meter.IsFar(), err)
	}
}
