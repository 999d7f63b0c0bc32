package virtualnet

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/system/sockets"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func pair(t *testing.T, from, to *Machine) (near, far net.Conn) {
	l := must(sockets.Listen(to.Context(t.Context()), "tcp", ":0"))
	defer l.Close()
	near = must(sockets.Dial(from.Context(t.Context()), "tcp", l.Addr().String()))
	far = must(l.Accept())
	t.Cleanup(func() { near.Close(); far.Close() })
	return near, far
}

// transfer returns how long size bytes take, and fails unless they arrive exact.
func transfer(t *testing.T, from, to *Machine, size int) time.Duration {
	near, far := pair(t, from, to)
	sent, began := make([]byte, size), time.Now()
	must(rand.NewChaCha8([32]byte{}).Read(sent))
	go func() {
		must(near.Write(sent))
		near.Close()
	}()
	if got, err := io.ReadAll(far); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("%d of %d bytes have arrived: %v", len(got), size, err)
	}
	return time.Since(began)
}

func wantAbout(t *testing.T, what string, got, want time.Duration) {
	t.Helper()
	if got < want || got > want+want/8 {
		t.Errorf("%s takes %v, and not a little more than %v", what, got, want)
	}
}

func TestConnectionsShareTheNarrowestLink(t *testing.T) {
	const size = 5 * 8 * Mbit
	wide := Line{Up: 100 * Mbit, Down: 100 * Mbit, Delay: 5 * time.Millisecond, Jitter: 2 * time.Millisecond}
	synctest.Test(t, func(t *testing.T) {
		n := New(1)
		thin := n.Add(Line{Up: 2 * Mbit, Down: 8 * Mbit, Delay: 10 * time.Millisecond})
		wantAbout(t, "one upload", transfer(t, thin, n.Add(wide), size), 20*time.Second)
		if up := thin.Traffic().Up; up < size*103/100 || up > size*104/100 {
			t.Errorf("%d bytes have cost %d with headers", size, up)
		}
		var all sync.WaitGroup
		for range 3 {
			all.Go(func() { wantAbout(t, "each of three uploads", transfer(t, thin, n.Add(wide), size), time.Minute) })
		}
		all.Wait()
		for range 2 {
			all.Go(func() { wantAbout(t, "each of two downloads", transfer(t, n.Add(wide), thin, size), 10*time.Second) })
		}
		all.Wait()
		if took := transfer(t, thin, thin, size); took != 0 {
			t.Errorf("a transfer within the machine takes %v", took)
		}
	})
}

func TestABusyLineDelaysByItsQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := New(1)
		a, b := n.Add(Line{Up: Mbit, Delay: 10 * time.Millisecond, Queue: time.Second}), n.Add(Line{})
		dial := func() time.Duration {
			began := time.Now()
			pair(t, a, b)
			return time.Since(began)
		}
		wantAbout(t, "a dial on an idle line", dial(), 20*time.Millisecond)
		var upload sync.WaitGroup
		upload.Go(func() { transfer(t, a, b, 20*Mbit) })
		time.Sleep(10 * time.Second)
		if took := dial(); took < 700*time.Millisecond || took > 1100*time.Millisecond {
			t.Errorf("a dial on a busy line takes %v", took)
		}
		upload.Wait()
	})
}

func TestAConnectionOutlastsOnlyAShortPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := New(1)
		a, b := n.Add(Line{Up: Mbit}), n.Add(Line{})
		time.AfterFunc(time.Second, func() { time.AfterFunc(20*time.Second, n.Part([]*Machine{a}, []*Machine{b})) })
		wantAbout(t, "a transfer that waits for its seventh retry", transfer(t, a, b, 2*Mbit), 27*time.Second)

		near, _ := pair(t, a, b)
		b.SetCut(true)
		began := time.Now()
		if _, err := near.Write(make([]byte, 1<<20)); !errors.Is(err, syscall.ETIMEDOUT) {
			t.Errorf("a write to a machine that is cut off: %v", err)
		}
		wantAbout(t, "giving up", time.Since(began), 13*time.Minute)
		_, err := sockets.Dialer{Timeout: time.Second}.DialContext(a.Context(t.Context()), "tcp", netip.AddrPortFrom(b.Addr(), 1).String())
		if !os.IsTimeout(err) {
			t.Errorf("a dial to it: %v", err)
		}
	})
}

func TestTheSeedDecidesWhenAConnectionIsReset(t *testing.T) {
	life := func(seed uint64) (lasted time.Duration) {
		synctest.Test(t, func(t *testing.T) {
			n, began := New(seed), time.Now()
			near, far := pair(t, n.Add(Line{ResetEvery: time.Hour}), n.Add(Line{}))
			for _, c := range []net.Conn{near, far} {
				if _, err := c.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
					t.Errorf("read: %v", err)
				}
			}
			lasted = time.Since(began)
		})
		return lasted
	}
	if first, again, other := life(1), life(1), life(2); first != again || first == other {
		t.Errorf("the same seed gives %v and %v, and another %v", first, again, other)
	}
}

func TestAHangingMachineFillsItsBuffers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := New(1)
		a, b := n.Add(Line{Up: Mbit}), n.Add(Line{})
		near, far := pair(t, a, b)
		b.SetHangs(true)
		read := make(chan int64)
		go func() { read <- must(io.Copy(io.Discard, far)) }()
		if err := near.SetDeadline(time.Now().Add(time.Hour)); err != nil {
			t.Fatal(err)
		}
		written, err := near.Write(make([]byte, 1<<20))
		if !errors.Is(err, os.ErrDeadlineExceeded) || written < minBuffer || written > 3*minBuffer {
			t.Errorf("%d bytes were taken: %v", written, err)
		}
		near.Close()
		b.SetHangs(false)
		if got := <-read; got != int64(written) {
			t.Errorf("%d of %d bytes have arrived", got, written)
		}
	})
}

func TestPortsBelongToOneMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := New(1)
		a, b := n.Add(Line{}), n.Add(Line{})
		defer must(a.Listen(t.Context(), "tcp", "127.0.0.1:80")).Close()
		dial := func(from *Machine, to string) error {
			_, err := from.Dial(t.Context(), "tcp", to, sockets.Dialer{})
			return err
		}
		for name, c := range map[string]struct{ got, want error }{
			"the same port":           {sockets.Try(a, "tcp", ":80"), syscall.EADDRINUSE},
			"that of another":         {sockets.Try(b, "tcp", ":80"), nil},
			"a foreign address":       {sockets.Try(a, "tcp", b.Addr().String()+":80"), syscall.EADDRNOTAVAIL},
			"its own loopback":        {dial(a, "localhost:80"), nil},
			"another's loopback":      {dial(b, "127.0.0.1:80"), syscall.ECONNREFUSED},
			"loopback from elsewhere": {dial(b, a.Addr().String()+":80"), syscall.ECONNREFUSED},
		} {
			if !errors.Is(c.got, c.want) {
				t.Errorf("%s: %v, and not %v", name, c.got, c.want)
			}
		}
	})
}

// The context has ended, so this test would send nothing even without the fence.
func TestWorkWithoutItsMachineStaysOffTheRealNetwork(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := sockets.Dial(ctx, "tcp", netip.AddrPortFrom(New(1).Add(Line{}).Addr(), 80).String())
	if !errors.Is(err, sockets.ErrFenced) || sockets.IsReal(ctx) {
		t.Errorf("the dial: %v", err)
	}
}
