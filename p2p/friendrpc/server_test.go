//go:build slow

package friendrpc_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"holdfast/internal/fan"
	. "holdfast/p2p/friendrpc"
	"holdfast/p2p/friendrpc/keeptest"
	"holdfast/p2p/reach"
)

func TestManyRequestsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := paired(t, keeptest.Start(t))
		sizes := make([]int, 2*PageSize+1)
		copy(sizes, []int{1, 16<<10 - 1, 16 << 10, 16<<10 + 1, 32 << 10, 3 << 20})
		fan.Each(sizes, 100, func(size int) {
			content := strings.Repeat("0123456", size)[:size]
			v, err := put(t, c, "a/b", content)
			if err == nil && size > 0 {
				var r io.ReadCloser
				if r, err = c.Get(t.Context(), v.Name, v.ID, 1, MaxObject); err == nil {
					defer r.Close()
					if p, _ := io.ReadAll(r); string(p) != content[1:] {
						err = errors.New("other bytes")
					}
				}
			}
			if err != nil {
				t.Errorf("%d bytes: %v", size, err)
			}
		})
		ids, pages := map[string]bool{}, 0
		for next := ""; next != "" || pages == 0; pages++ {
			page, after, err := c.List(t.Context(), "a/", next)
			want(t, "list", err, nil)
			for _, v := range page {
				ids[v.ID] = true
			}
			next = after
		}
		if len(ids) != len(sizes) || pages != 3 {
			t.Errorf("%d versions in %d pages", len(ids), pages)
		}
	})
}

func TestRefusalEndsAnUploadEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := paired(t, keeptest.Start(t))
		var sent int
		endless := readerFunc(func(p []byte) (int, error) {
			time.Sleep(time.Millisecond)
			sent += len(p)
			return len(p), nil
		})
		_, err := c.Put(t.Context(), "a", MaxObject, endless, time.Time{})
		if !errors.Is(err, ErrFull) || sent > 1<<20 {
			t.Errorf("after %d bytes: %v", sent, err)
		}
	})
}

func TestBrokenUploadStoresNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := keeptest.Start(t)
		space, c := paired(t, f)
		cut := readerFunc(func([]byte) (int, error) {
			synctest.Wait()
			f.Cut(false)
			return 0, io.EOF
		})
		_, err := c.Put(t.Context(), "a", 2, io.MultiReader(strings.NewReader("a"), cut), time.Time{})
		if synctest.Wait(); !errors.As(err, new(LineError)) || space.Len() != 0 {
			t.Errorf("%d versions: %v", space.Len(), err)
		}
		want(t, "the next request", state(t, c), nil)
	})
}

func TestFriendsFailuresAreNumbersOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		space, c := paired(t, keeptest.Start(t))
		v, err := put(t, c, "a", strings.Repeat("x", 100<<10))
		want(t, "put", err, nil)
		private := errors.New("/home/anna/private")
		space.Set(func(s *keeptest.Settings) {
			s.Fails = private
			s.Reads = func(r io.Reader) io.Reader {
				return io.MultiReader(io.LimitReader(r, 40<<10), iotest.ErrReader(private))
			}
		})
		if _, err := put(t, c, "b", "x"); err != ErrFailed {
			t.Errorf("put: %v", err)
		}
		r, err := c.Get(t.Context(), v.Name, v.ID, 0, v.Size)
		want(t, "get", err, nil)
		if n, err := io.Copy(io.Discard, r); n != 32<<10 || err != ErrDamaged {
			t.Errorf("%d bytes, and then %v", n, err)
		}
	})
}

// A flood from one source arrives between the owner's connection and its handshake.
func TestStrangersCannotKeepTheOwnerOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := keeptest.Start(t)
		var open atomic.Int64
		flood := func(ctx context.Context) {
			for range 500 {
				c, _ := f.DialFrom(ctx, netip.MustParseAddr("127.0.0.66"))
				open.Add(1)
				go func() {
					defer open.Add(-1)
					io.Copy(io.Discard, c)
				}()
			}
			synctest.Wait()
		}
		space := f.Add(100)
		c, err := NewClient(ClientConfig{
			Key: keeptest.NewKey(), Friend: f.Key, Space: space.ID, Secret: space.Invite(), Endpoints: f.Endpoints(),
			Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
				flood(ctx)
				defer flood(ctx)
				return f.Dial(ctx, network, address)
			},
		})
		want(t, "client", err, nil)
		defer c.Close()
		want(t, "the owner", state(t, c), nil)
		during := open.Load()
		time.Sleep(31 * time.Second) // a hello may take 30
		if during > 64 || open.Load() != 0 {
			t.Errorf("%d strangers were connected, and %d stay", during, open.Load())
		}
	})
}

func TestStrangerMaySendLittle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := keeptest.Start(t).Dial(t.Context(), "", "")
		go io.Copy(io.Discard, c)
		// Records of TLS with the beginning of a hello of 60,000 bytes.
		record := append([]byte{22, 3, 1, 16, 0, 1, 0, 0xea, 0x60}, make([]byte, 4092)...)
		if n, _ := c.Write(bytes.Repeat(record, 14)); n > 16<<10 {
			t.Errorf("%d bytes were read", n)
		}
	})
}

func TestConnectionsAreShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, kit := keeptest.Start(t), keeptest.NewKey()
		space, writer := paired(t, f)
		space.Set(func(s *keeptest.Settings) { s.Owner = kit.Public() })
		v, err := put(t, writer, "large", strings.Repeat("x", 4<<20))
		want(t, "put", err, nil)
		r, err := writer.Get(t.Context(), v.Name, v.ID, 0, v.Size)
		want(t, "get", err, nil)
		recovery, err := clientOf(t, f, space.ID, space.InviteReader().ReadKey(), Secret{}).Get(t.Context(), v.Name, v.ID, 0, v.Size)
		want(t, "get", err, nil)
		for range 20 {
			time.Sleep(time.Second)
			want(t, "a reader", state(t, clientOf(t, f, space.ID, kit, Secret{})), nil)
		}
		for range 5 {
			_, c := paired(t, f)
			want(t, "another space", state(t, c), nil)
		}
		_, err = io.Copy(io.Discard, r)
		want(t, "the writer's connection", err, nil)
		_, err = io.Copy(io.Discard, recovery)
		want(t, "the reading line's connection", err, nil)
		_, ninth := paired(t, f)
		want(t, "one too many", state(t, ninth), ErrBusy)
		time.Sleep(time.Minute)
		want(t, "once others are idle", state(t, ninth), nil)
	})
}

func TestOwnerShowsNothingToAnotherMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, other := keeptest.Start(t), keeptest.Start(t)
		space := other.Add(1)
		c, _ := NewClient(ClientConfig{Key: keeptest.NewKey(), Friend: f.Key, Space: space.ID, Secret: space.Invite(), Endpoints: f.Endpoints(), Dial: other.Dial})
		defer c.Close()
		want(t, "another machine", state(t, c), ErrOtherMachine)
		if r, _ := space.Rights(); !r.Writer.IsZero() {
			t.Error("it has got the secret")
		}
	})
}

// Two commands of the owner wait at one port, beside a stranger who has connected first.
func TestFriendCalls(t *testing.T) {
	f, key := keeptest.Start(t), keeptest.NewKey()
	space := f.Add(100)
	secret := space.Invite()
	l, err := net.Listen("tcp", "127.83.4.1:0") // so that no other test can take the port
	if err != nil {
		l, err = net.Listen("tcp", "127.0.0.1:0") // macOS has no other loopback address
	}
	want(t, "listen", err, nil)
	at, err := reach.ParseEndpoint(l.Addr().String())
	want(t, "endpoint", errors.Join(err, l.Close()), nil)
	config := ClientConfig{Key: key, Friend: f.Key, Space: space.ID, Secret: secret, Calls: reach.Config{Listen: netip.MustParseAddrPort(at.String())}}
	config.CallWait = time.Millisecond
	uncalled, _ := NewClient(config)
	defer uncalled.Close()
	if err := state(t, uncalled); !strings.Contains(fmt.Sprint(err), "has not called") {
		t.Errorf("without a call: %v", err)
	}
	config.CallWait = time.Hour
	var commands, calling sync.WaitGroup
	for _, name := range []string{"a", "b"} {
		c, _ := NewClient(config)
		defer c.Close()
		commands.Go(func() {
			if _, err := put(t, c, name, name); err != nil {
				t.Error(err)
			}
		})
	}
	for !t.Failed() {
		if stranger, err := net.Dial("tcp", at.String()); err == nil {
			defer stranger.Close()
			break
		}
		time.Sleep(time.Millisecond)
	}
	calling.Go(func() { f.Server.Call(t.Context(), func() []reach.Endpoint { return []reach.Endpoint{at} }) })
	t.Cleanup(calling.Wait)
	if commands.Wait(); space.Len() != 2 {
		t.Errorf("%d versions", space.Len())
	}
}

// deadLine takes no more bytes once it is dead.
type deadLine struct {
	net.Conn
	dead   *atomic.Bool
	closed chan struct{}
	once   sync.Once
}

func (d *deadLine) Write(p []byte) (int, error) {
	if d.dead.Load() {
		<-d.closed
	}
	return d.Conn.Write(p)
}

func (d *deadLine) Close() error {
	d.once.Do(func() { close(d.closed) })
	return d.Conn.Close()
}

func TestUploadsCanBeInterruptedOnADeadLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, dead := keeptest.Start(t), new(atomic.Bool)
		space := f.Add(1 << 30)
		c, _ := NewClient(ClientConfig{
			Key: keeptest.NewKey(), Friend: f.Key, Space: space.ID, Secret: space.Invite(), Endpoints: f.Endpoints(),
			Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := f.Dial(ctx, network, address)
				return &deadLine{Conn: conn, dead: dead, closed: make(chan struct{})}, err
			},
		})
		defer c.Close()
		want(t, "state", state(t, c), nil)
		dead.Store(true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start, content := time.Now(), make([]byte, 200<<10)
		fan.Each(make([]int, 40), fan.All, func(int) {
			_, err := c.Put(ctx, "a", 200<<10, bytes.NewReader(content), time.Time{})
			if !errors.Is(err, context.DeadlineExceeded) || time.Since(start) > 5*time.Second {
				t.Errorf("after %v: %v", time.Since(start), err)
			}
		})
	})
}

func TestLargeUploadsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		space, c := paired(t, keeptest.Start(t))
		var begun atomic.Int64
		var uploads sync.WaitGroup
		proceed := make(chan struct{})
		held := readerFunc(func([]byte) (int, error) {
			begun.Add(1)
			<-proceed
			return 0, io.EOF
		})
		for range 10 {
			uploads.Go(func() {
				c.Put(t.Context(), "a", 2<<20, io.MultiReader(held, bytes.NewReader(make([]byte, 2<<20))), time.Time{})
			})
		}
		synctest.Wait()
		atOnce := begun.Load()
		_, err := put(t, c, "small", "x")
		close(proceed)
		if uploads.Wait(); err != nil || atOnce != 2 || space.Len() != 11 {
			t.Errorf("%d at once, %d in all; the small one: %v", atOnce, space.Len(), err)
		}
	})
}

func TestAFriendMayNotKnowReports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := paired(t, keeptest.Start(t))
		_, err := c.Report(t.Context(), Report{Wants: 1})
		want(t, "the report", err, nil)
		want(t, "the next request", state(t, c), nil)
	})
}
