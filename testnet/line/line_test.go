package line

import (
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const roundTrip = 100 * time.Millisecond

// dial connects to a server through a trial, in memory.
func dial(t *testing.T, over *trial, port string, serve func(net.Conn)) net.Conn {
	client, near := net.Pipe()
	far, server := net.Pipe()
	c := over.open(port)
	var work sync.WaitGroup
	work.Go(func() { c.carry(near, far) })
	work.Go(func() { serve(server); server.Close() })
	t.Cleanup(func() { client.Close(); work.Wait() })
	return client
}

func echo(c net.Conn) { _, _ = io.Copy(c, c) }

func ask(c net.Conn) error {
	if _, err := c.Write([]byte{1}); err != nil {
		return err
	}
	_, err := c.Read(make([]byte, 1))
	return err
}

func TestRoundTripsAreTheLongestChain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		over, begun := newTrial(Shape{RoundTrip: roundTrip}, nil), time.Now()
		var parallel sync.WaitGroup
		for _, requests := range []int{1, 3, 3} {
			c := dial(t, over, "a", echo)
			parallel.Go(func() {
				for range requests {
					if err := ask(c); err != nil {
						t.Error(err)
					}
				}
			})
		}
		parallel.Wait()
		if got, took := over.count(), time.Since(begun); got != (Count{7, 7, 4}) || took != 4*roundTrip {
			t.Errorf("%+v in %v", got, took)
		}
		time.Sleep(time.Minute) // the client computes, and then needs a server that is slow
		err := ask(dial(t, over, "b", func(c net.Conn) { time.Sleep(time.Minute); echo(c) }))
		if got := over.count(); err != nil || got.RoundTrips != 6 {
			t.Errorf("%+v, %v", got, err)
		}
	})
}

func TestRates(t *testing.T) {
	const size = 1_000_000
	send := func(c net.Conn) { _, _ = c.Write(make([]byte, size)) }
	receive := func(c net.Conn) { _, _ = io.CopyN(io.Discard, c, size) }
	for name, c := range map[string]struct {
		shape          Shape
		client, server func(net.Conn)
		want           time.Duration // for two servers
	}{
		"up is shared":          {Shape{Up: size, Down: 1}, send, receive, 2 * time.Second},
		"down is shared":        {Shape{Up: 1, Down: size / 2, ServerUp: size}, receive, send, 4 * time.Second},
		"each server has a cap": {Shape{Down: 10 * size, ServerUp: size}, receive, send, time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			c.shape.RoundTrip = roundTrip
			over, begun := newTrial(c.shape, nil), time.Now()
			var all sync.WaitGroup
			for _, port := range []string{"a", "b"} {
				all.Add(1)
				conn := dial(t, over, port, func(conn net.Conn) { c.server(conn); all.Done() })
				all.Go(func() { c.client(conn) })
			}
			all.Wait()
			took, got := time.Since(begun)-roundTrip*3/2, over.count()
			if (took-c.want).Abs() > 5*time.Millisecond || got.Up+got.Down != 2*size {
				t.Errorf("%s: %+v in %v", name, got, took)
			}
		})
	}
}

func TestQueueIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rate = 1_000_000
		c := dial(t, newTrial(Shape{Up: rate}, nil), "a", func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
		_ = c.SetDeadline(time.Now().Add(time.Second))
		if n, _ := c.Write(make([]byte, 10*rate)); n < rate || n > rate*11/10 {
			t.Errorf("the line took %d bytes in a second", n)
		}
	})
}

func TestOneServerHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		over := newTrial(Shape{RoundTrip: roundTrip, Hung: "a", HungAfter: 2}, nil)
		a, b := dial(t, over, "a", echo), dial(t, over, "b", echo)
		_ = a.SetDeadline(time.Now().Add(time.Hour))
		if err := ask(a); err != nil {
			t.Errorf("before it hangs: %v", err)
		}
		if err := ask(a); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("while it hangs: %v", err)
		}
		if err := ask(b); err != nil {
			t.Errorf("the other server: %v", err)
		}
	})
}

func TestWhichConnectionsCross(t *testing.T) {
	server, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	l := New()
	defer l.Close()
	port, err := l.Front(server.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	connect := func() net.Conn {
		c, err := net.Dial("tcp4", port)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		s, err := server.Accept()
		if err != nil {
			t.Fatal(err)
		}
		go func() { echo(s); s.Close() }()
		return c
	}
	crosses := func(s Shape, c func() net.Conn) Count {
		return l.Measure(s, func() {
			if err := ask(c()); err != nil {
				t.Error(err)
			}
		})
	}
	if got := crosses(Shape{}, connect); got != (Count{1, 1, 2}) {
		t.Errorf("a new connection: %+v", got)
	}
	earlier := connect()
	if got := crosses(Shape{}, func() net.Conn { return earlier }); got != (Count{}) {
		t.Errorf("an earlier connection: %+v", got)
	}
	if got := crosses(Shape{Beside: []int{os.Getpid()}}, connect); runtime.GOOS == "linux" && got != (Count{}) {
		t.Errorf("a process beside the line: %+v", got)
	}
}
