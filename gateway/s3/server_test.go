package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/bucket/accesskeys"
)

// pipes is a listener that has one connection in memory, so that time can be synthetic.
type pipes struct {
	net.Listener
	next chan net.Conn
}

func (p pipes) Close() error { close(p.next); return nil }

func (p pipes) Accept() (net.Conn, error) {
	if conn, open := <-p.next; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

// exchange serves one request through a wire, and returns what use returned.
func exchange(client func(net.Conn), use func(*wire) error) error {
	near, far := net.Pipe()
	l, result, done := pipes{next: make(chan net.Conn, 1)}, make(chan error, 1), make(chan struct{})
	l.next <- far
	server := NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		x := newWire(w, r)
		result <- use(&x)
	}))
	go server.Serve(l)
	go func() { client(near); close(done) }()
	err := <-result
	server.Close()
	<-done
	return err
}

func TestStalledTransfersEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		upload := func(step int) func(net.Conn) {
			return func(conn net.Conn) {
				_, err := fmt.Fprintf(conn, "PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n", 4*receiveStep)
				for sent := 0; err == nil && sent < 4*receiveStep; sent += step {
					time.Sleep(stallTime * 2 / 3)
					_, err = conn.Write(make([]byte, step))
				}
			}
		}
		slowStore := func(x *wire) error {
			_, err := io.CopyN(io.Discard, x, 1)
			time.Sleep(10 * stallTime)
			_, rest := io.Copy(io.Discard, x)
			return errors.Join(err, rest)
		}
		if err := exchange(upload(receiveStep), slowStore); err != nil {
			t.Errorf("a slow upload to a slow store: %v", err)
		}
		if err := exchange(upload(1), slowStore); err == nil || spell(err).Code != "RequestTimeout" {
			t.Errorf("an upload that trickles: %v", err)
		}
		err := exchange(func(conn net.Conn) { io.WriteString(conn, "GET / HTTP/1.1\r\nHost: a\r\n\r\n") }, func(x *wire) error {
			_, err := x.Write(make([]byte, sendStep))
			return err
		})
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("a download that is not read: %v", err)
		}
	})
}

func TestOnlyLongTransfersOfOneBudgetQueueTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := New(Config{})
		take := func(who *accesskeys.Key, length int64) (*call, error) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			c := &call{Handler: h, who: who, request: *new(http.Request).WithContext(ctx)}
			return c, c.reserve(h.memory.send, 1<<20, length)
		}
		fill := func(who *accesskeys.Key, length int64) (last *call) {
			for c, err := take(who, length); err == nil; c, err = take(who, length) {
				last = c
			}
			return last
		}
		fill(nil, 1)
		fill(nil, 1<<30)
		last := fill(&accesskeys.Key{}, 1<<30)
		if _, err := take(&accesskeys.Key{}, 1); last == nil || err != nil {
			t.Fatalf("a short transfer with a key: %v", err)
		}
		time.AfterFunc(time.Second/2, last.finish)
		if _, err := take(&accesskeys.Key{}, 1<<30); err != nil {
			t.Errorf("after a transfer has ended: %v", err)
		}
	})
}

type closable struct {
	net.Conn
	closed bool
}

func (c *closable) Close() error { c.closed = true; return nil }

func TestNewConnectionsDisplaceWaitingOnes(t *testing.T) {
	all, conns := newConnections(3), make([]closable, 6)
	for _, step := range []struct {
		conn  int
		state http.ConnState
	}{
		{0, http.StateNew}, {1, http.StateNew}, {2, http.StateNew}, {0, http.StateActive}, {1, http.StateActive}, {1, http.StateIdle},
		{3, http.StateNew}, {2, http.StateClosed}, {1, http.StateActive}, {3, http.StateActive}, {4, http.StateNew}, {0, http.StateClosed}, {5, http.StateNew},
	} {
		all.change(&conns[step.conn], step.state)
		if step.state == http.StateActive {
			protect(all.accept(t.Context(), &conns[step.conn]), tenant{"a", "b"}, func() {})
		}
	}
	for i, conn := range conns {
		if conn.closed != (i == 2 || i == 4) {
			t.Errorf("connection %d: closed is %v", i, conn.closed)
		}
	}
}

func TestRequestsWithoutAKeyCannotTakeAllConnections(t *testing.T) {
	all, conns := newConnections(32), make([]closable, 35)
	for i := range conns {
		if all.change(&conns[i], http.StateNew); i < 32 {
			all.change(&conns[i], http.StateActive)
		}
		if i == 0 {
			protect(all.accept(t.Context(), &conns[i]), tenant{"a", "b"}, func() {})
		}
	}
	for i, conn := range conns {
		if conn.closed != (i == 1 || i == 2 || i == 32) {
			t.Errorf("connection %d: closed is %v", i, conn.closed)
		}
	}
}

func TestTheReferenceMatchesTheTables(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/s3.md")
	if err != nil {
		t.Fatal(err)
	}
	section := func(title string) string {
		_, text, _ := strings.Cut(string(page), "\n## "+title+"\n")
		text, _, _ = strings.Cut(text, "\n## ")
		return text
	}
	var listed, routed []string
	for line := range strings.Lines(section("Operations")) {
		if cells := strings.Split(line, "|"); len(cells) > 2 && strings.Contains(cells[2], "`") {
			listed = append(listed, strings.Fields(strings.NewReplacer("`", "", ",", "").Replace(cells[2]))...)
		}
	}
	for _, op := range operations() {
		routed = append(routed, op.name)
	}
	slices.Sort(listed)
	if slices.Sort(routed); !slices.Equal(listed, routed) {
		t.Errorf("the page lists\n%q, but the handler has\n%q", listed, routed)
	}
	want := "| Feature | Parameters, headers and elements |\n|---|---|\n"
	for _, f := range refusedFeatures() {
		want += "| " + f.name + " | `" + strings.ReplaceAll(f.signs, " ", "`, `") + "` |\n"
	}
	if !strings.Contains(section("What is refused"), want+"\n") {
		t.Errorf("the page lacks this table:\n%s", want)
	}
}
