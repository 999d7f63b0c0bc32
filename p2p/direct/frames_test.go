//go:build slow

package direct

import (
	"bytes"
	"errors"
	"io"
	"net"
	"testing"
	"testing/iotest"
	"testing/synctest"

	"holdfast/internal/ident"
)

func sessions(t *testing.T) (client, server *Session) {
	key := ident.NewPrivateKey([32]byte{1})
	identity, _ := NewIdentity(key)
	near, far := net.Pipe()
	served := make(chan *Channel)
	go func() {
		c, _ := identity.Server(t.Context(), far)
		served <- c
	}()
	c, err := identity.Client(t.Context(), near, key.Public())
	if err != nil {
		t.Fatal(err)
	}
	client, _ = c.Multiplex(4)
	server, _ = (<-served).Multiplex(4)
	t.Cleanup(func() { client.Close() })
	return client, server
}

func TestTinyFramesEndTheSession(t *testing.T) {
	for size, ends := range map[int]bool{1: true, bytesPerCredit: false} {
		synctest.Test(t, func(t *testing.T) {
			client, server := sessions(t)
			out, _ := client.Open(t.Context())
			in, _ := server.Accept()
			go func() {
				for range 2 * maxCredit {
					out.Write(make([]byte, size))
				}
				out.Close()
			}()
			if _, err := io.Copy(io.Discard, in); errors.Is(err, errTinyFrames) != ends {
				t.Errorf("frames of %d bytes: %v", size, err)
			}
		})
	}
}

func TestShortStreamsEarnTheirFrames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, server := sessions(t)
		for i := range maxCredit {
			out, err := client.Open(t.Context())
			if err != nil {
				t.Fatalf("stream %d: %v", i, err)
			}
			in, _ := server.Accept()
			for _, s := range []Stream{out, in} {
				s.Write([]byte{1})
				s.Write([]byte{2})
			}
			synctest.Wait()
			out.Reset()
		}
	})
}

type reading struct {
	net.Conn
	from io.Reader
}

func (r reading) Read(p []byte) (int, error) { return r.from.Read(p) }

// The count does not depend on how the bytes arrive.
func FuzzFrames(f *testing.F) {
	f.Add(bytes.Repeat([]byte{0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 1, 7, 0, 1, 0, 0, 0, 0, 0, 1, 0, 0, 0, 9}, 3))
	f.Fuzz(func(t *testing.T, p []byte) {
		whole := frameGuard{Conn: reading{from: bytes.NewReader(p)}}
		single := frameGuard{Conn: reading{from: iotest.OneByteReader(bytes.NewReader(p))}}
		io.Copy(io.Discard, &whole)
		io.Copy(io.Discard, &single)
		if whole.debt != single.debt || whole.data != single.data {
			t.Errorf("a debt of %d, or %d", whole.debt, single.debt)
		}
	})
}

func TestWindowsShareTheirGrowth(t *testing.T) {
	open := newGrowth()
	first, _ := open()
	second, _ := open()
	if err := errors.Join(first.ReserveMemory(firstWindow, 0), first.ReserveMemory(maxGrowth, 0), second.ReserveMemory(firstWindow, 0)); err != nil {
		t.Fatal(err)
	}
	refused := second.ReserveMemory(1, 0)
	first.Done()
	if err := second.ReserveMemory(maxGrowth, 0); refused == nil || err != nil {
		t.Errorf("beside the first: %v; after it: %v", refused, err)
	}
}
