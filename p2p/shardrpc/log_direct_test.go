//go:build slow

package shardrpc_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/rpc"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/shardrpc/shardrpctest"
	"holdfast/store/logs"
)

// seat is a node whose appends a function answers, with a device that reaches it by streams or directly.
type seat struct {
	shardrpc.Session
	shardrpc.LogSession
	refusal error // of each credential
	store   func(ctx context.Context, r io.Reader) error

	host    *pipenet.Host
	limits  shardrpc.Limits
	process shardrpc.Process
	remove  func()
	client  *shardrpc.Client
	holder  logs.Holder

	mu   sync.Mutex
	seen []string // sessions, appends and metrics, in order
}

func newSeat(t *testing.T, isDirect bool, l shardrpc.Limits) *seat {
	net, device := pipenet.New(), shardrpctest.Key("device", 0)
	s := &seat{host: net.Host(vaultsNode()), limits: l, store: readAll}
	s.limits.Refused = func(number uint64) { s.note("refused %d", number) }
	s.limits.Answered = func(verb string, number uint64, _ time.Duration) { s.note("answered %s %d", verb, number) }
	s.start()
	s.client = shardrpc.NewClient(net.Host(device.Public()), shardrpc.Limits{})
	if isDirect {
		s.host.Unplug()
		s.client.CallDirectly(&s.process, device)
	}
	s.holder = s.client.Logs(s.host.Key(), ident.SumDagCBOR([]byte("vault")), shardrpc.Credential{})
	t.Cleanup(func() {
		s.client.Close()
		s.host.Close()
		s.remove()
	})
	return s
}

func (s *seat) start() { s.remove = s.process.Add(s.host.Key(), shardrpc.Serve(s.host, s, s.limits)) }

func readAll(_ context.Context, r io.Reader) error {
	_, err := io.Copy(io.Discard, r)
	return err
}

func (s *seat) note(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seen = append(s.seen, fmt.Sprintf(format, args...))
}

// history returns what the node has seen once it is at rest.
func (s *seat) history() []string {
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.seen)
}

func (s *seat) sessions() int {
	return len(slices.DeleteFunc(s.history(), func(event string) bool { return event != "answered auth 0" }))
}

func (s *seat) Open(_ context.Context, peer ident.PublicKey, vault ident.CID, _ shardrpc.Credential) (shardrpc.Session, error) {
	s.note("session of %v in %v", peer, vault)
	return s, s.refusal
}

func (s *seat) AppendLog(ctx context.Context, n logs.Name, offset, size int64, r io.Reader) error {
	s.note("%d bytes at %d of %v, freeing: %v", size, offset, n, logs.IsFreeing(ctx))
	return s.store(ctx, r)
}

func (s *seat) append(ctx context.Context, p []byte) error {
	return s.holder.Append(ctx, logs.Name{Lane: shardrpctest.Key("device", 0).Public(), Epoch: 1, Number: 1}, 7, p)
}

// The invariant: neither the caller nor the node's sessions and metrics can tell a direct append from one on a stream.
func TestADirectAppendEndsAsOneOnAStream(t *testing.T) {
	failing := func(err error) func(context.Context, io.Reader) error {
		return func(ctx context.Context, r io.Reader) error { return errors.Join(readAll(ctx, r), err) }
	}
	for name, c := range map[string]struct {
		limits  shardrpc.Limits
		refusal error
		store   func(context.Context, io.Reader) error
		want    error
	}{
		"it is stored":           {store: readAll},
		"a bad credential":       {refusal: fmt.Errorf("%w: no grant", shardrpc.ErrForbidden), want: shardrpc.ErrForbidden},
		"a full disk":            {store: failing(logs.ErrFull), want: logs.ErrFull},
		"a quota":                {store: failing(shardrpc.ErrQuota), want: logs.ErrFull},
		"a missing log":          {store: failing(logs.ErrNotFound), want: logs.ErrNotFound},
		"a fence":                {store: failing(logs.ErrFenced), want: logs.ErrFenced},
		"an error with a path":   {store: failing(errors.New("/srv/secret")), want: shardrpc.ErrInternal},
		"bytes that are ignored": {store: func(context.Context, io.Reader) error { return nil }, want: shardrpc.ErrInternal},
		"too much memory":        {limits: shardrpc.Limits{PeerBytes: 99}, store: readAll, want: shardrpc.ErrBusy},
	} {
		synctest.Test(t, func(t *testing.T) {
			outcome := func(isDirect bool) []string {
				s := newSeat(t, isDirect, c.limits)
				s.refusal = c.refusal
				s.store = c.store
				err := s.append(logs.MarkFreeing(t.Context()), make([]byte, 100))
				if !errors.Is(err, c.want) {
					t.Errorf("%s, direct: %v: got %v, want %v", name, isDirect, err, c.want)
				}
				history := s.history()
				if at := slices.Index(history, "answered auth 10"); at >= 0 {
					history = history[:at+1] // a stream has sent the append behind its credential, and that is refused too
				}
				return append(history, fmt.Sprint(err))
			}
			if streamed, direct := outcome(false), outcome(true); !slices.Equal(streamed, direct) {
				t.Errorf("%s:\non a stream %q\ndirectly    %q", name, streamed, direct)
			}
		})
	}
}

func TestAHangingDiskHoldsNeitherTheCallerNorItsBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const places = 2
		s := newSeat(t, true, shardrpc.Limits{PeerRequests: places})
		wakes, reads := make(chan struct{}), make(chan error, places)
		s.store = func(ctx context.Context, r io.Reader) error {
			<-wakes
			err := readAll(ctx, r)
			reads <- err
			return err
		}
		for range places {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			if err := s.append(ctx, []byte("record")); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("an append that hangs: %v", err)
			}
			cancel()
		}
		if err := s.append(t.Context(), []byte("record")); !errors.Is(err, shardrpc.ErrBusy) {
			t.Errorf("an append beyond the peer's limit: %v", err)
		}
		close(wakes)
		for range places {
			if err := <-reads; !errors.Is(err, rpc.ErrBroken) {
				t.Errorf("the node has read bytes that the caller took back: %v", err)
			}
		}
		synctest.Wait()
		if err := s.append(t.Context(), []byte("record")); err != nil {
			t.Errorf("after the disk is back: %v", err)
		}
	})
}

func TestADirectAppendIsCarriedWhileItIsFlushed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSeat(t, true, shardrpc.Limits{})
		ctx, request := pace.StartRequest(t.Context(), 1<<20, time.Minute)
		defer request.End()
		s.store = func(ctx context.Context, r io.Reader) error {
			err := readAll(ctx, r)
			<-time.After(6 * time.Second) // on the bubble's clock
			if !request.IsCarried() {
				t.Error("a commit would not wait for this slow disk")
			}
			return err
		}
		if err := s.append(ctx, make([]byte, 1<<20)); err != nil {
			t.Error(err)
		}
	})
}

func TestWhatEndsADirectSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const idle = time.Minute
		s := newSeat(t, true, shardrpc.Limits{Idle: idle})
		wantSessions := func(when string, want int) {
			t.Helper()
			if err := s.append(t.Context(), []byte("record")); err != nil || s.sessions() != want {
				t.Errorf("%s: %d sessions, want %d; %v", when, s.sessions(), want, err)
			}
		}
		wantSessions("at first", 1)
		<-time.After(idle - time.Second) // on the bubble's clock
		wantSessions("after a short pause", 1)
		<-time.After(idle)
		wantSessions("after a long pause", 2)
		s.remove()
		s.start()
		wantSessions("after the node's restart", 3)
		s.client.Close()
		if err := s.append(t.Context(), []byte("record")); !errors.Is(err, rpc.ErrClosed) {
			t.Errorf("after the client's end: %v", err)
		}
	})
}

func TestANodeThatLeavesTheProcessEndsItsAppends(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSeat(t, true, shardrpc.Limits{})
		s.store = func(ctx context.Context, _ io.Reader) error {
			<-ctx.Done()
			return ctx.Err()
		}
		answer := make(chan error)
		go func() { answer <- s.append(t.Context(), []byte("record")) }()
		synctest.Wait()
		s.remove()
		if err := <-answer; !errors.Is(err, rpc.ErrBroken) {
			t.Errorf("an append under way: %v", err)
		}
		s.store = readAll
		s.host.Plug()
		if err := s.append(t.Context(), []byte("record")); err != nil {
			t.Errorf("an append to the node in another process: %v", err)
		}
	})
}
