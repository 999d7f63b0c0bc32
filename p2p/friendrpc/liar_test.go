//go:build slow

package friendrpc

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/p2p/direct"
	"holdfast/p2p/reach"
)

// lying returns a client whose friend admits it, and then answers each request by lie.
func lying(t *testing.T, lie func(io.Writer)) *Client {
	key := ident.NewPrivateKey([32]byte{1})
	identity, _ := direct.NewIdentity(key)
	serve := func(c net.Conn) {
		channel, err := identity.Server(t.Context(), c)
		if err != nil {
			t.Error(err)
			return
		}
		readHello(exactly(channel))
		wire.Send(channel, answer{Right: MayWrite})
		session, _ := channel.Multiplex(streamLimit)
		for stream, err := session.Accept(); err == nil; stream, err = session.Accept() {
			readRequest(bufio.NewReader(stream))
			lie(stream)
		}
	}
	at, _ := reach.ParseEndpoint("127.0.0.1:1")
	c, err := NewClient(ClientConfig{
		Key: ident.NewPrivateKey([32]byte{2}), Friend: key.Public(), Space: SpaceID{1}, Endpoints: []reach.Endpoint{at},
		Dial: func(context.Context, string, string) (net.Conn, error) {
			near, far := net.Pipe()
			go serve(far)
			return near, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		c.Close()
		time.Sleep(time.Minute) // the liar wakes up
	})
	return c
}

func says(a answer) func(io.Writer) { return func(w io.Writer) { wire.Send(w, a) } }

func trickles(start []byte) func(io.Writer) {
	return func(w io.Writer) {
		for _, err := w.Write(start); err == nil; _, err = w.Write([]byte{0}) {
			time.Sleep(time.Second)
		}
	}
}

func TestLyingFriendIsFoundOutSoon(t *testing.T) {
	list := func(ctx context.Context, c *Client) error {
		_, _, err := c.List(ctx, "a/", "")
		return err
	}
	get := func(ctx context.Context, c *Client) error {
		_, err := c.Get(ctx, "a/b", "1", 0, 1<<20)
		return err
	}
	put := func(ctx context.Context, c *Client) error {
		_, err := c.Put(ctx, "a/b", 4<<20, strings.NewReader(strings.Repeat("x", 4<<20)), time.Time{})
		return err
	}
	one := func(name string, size int64) answer {
		return answer{Versions: []listed{{Name: name, ID: "1", Size: size}}}
	}
	for name, c := range map[string]struct {
		ask  func(context.Context, *Client) error
		lie  func(io.Writer)
		want error
	}{
		"silence":                    {list, func(io.Writer) {}, errStalled},
		"an upload that is not read": {put, func(io.Writer) {}, errStalled},
		"a trickling page":           {list, trickles([]byte{0x80, 0x80, 0x10}), errStalled},
		"trickling content":          {get, trickles(wire.AppendFrame(nil, wire.MustEncode(answer{Size: 1 << 20}))), errStalled},
		"a huge page":                {list, trickles([]byte{0x80, 0x80, 0x80, 0x10}), ErrAnswer},
		"an empty page with a next":  {list, says(answer{Next: []byte("x")}), ErrAnswer},
		"another folder":             {list, says(one("b/c", 1)), ErrAnswer},
		"a name that climbs":         {list, says(one("a/../../b", 1)), ErrAnswer},
		"a name that erases a line":  {list, says(one("a/\x1b[2K", 1)), ErrAnswer},
		"a huge version":             {list, says(one("a/b", 1<<40)), ErrAnswer},
		"more than was asked for":    {get, says(answer{Size: 2 << 20}), ErrAnswer},
		"an early confirmation":      {put, says(one("a/b", 4<<20)), ErrAnswer},
		"an unknown refusal":         {get, says(answer{Refusal: 200}), ErrAnswer},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
				defer cancel()
				err := c.ask(ctx, lying(t, c.lie))
				if line := (LineError{}); errors.As(err, &line) {
					err = line.Cause
				}
				if !errors.Is(err, c.want) {
					t.Errorf("%v, want %v", err, c.want)
				}
			})
		})
	}
}

func TestSlowFriendIsWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const pieces = 10
		c := lying(t, func(w io.Writer) {
			wire.Send(w, answer{Size: pieces * pieceSize})
			for range pieces {
				time.Sleep(time.Minute)
				w.Write(make([]byte, 1+pieceSize))
			}
		})
		r, err := c.Get(t.Context(), "a", "1", 0, MaxObject)
		if err != nil {
			t.Fatal(err)
		}
		if n, err := io.Copy(io.Discard, r); n != pieces*pieceSize || err != nil {
			t.Errorf("%d bytes: %v", n, err)
		}
	})
}
