package unixsock

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

type outcome struct {
	socket *net.UnixConn
	err    error
}

// begin runs one side of the handshake, and returns the other end of its stream.
func begin(t *testing.T, side func(context.Context, io.ReadWriter) (*net.UnixConn, error)) (net.Conn, <-chan outcome) {
	near, far := net.Pipe()
	t.Cleanup(func() { far.Close() })
	done := make(chan outcome, 1)
	go func() {
		socket, err := side(t.Context(), near)
		if socket != nil {
			socket.Close()
		}
		done <- outcome{socket, err}
	}()
	return far, done
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func readOffer(t *testing.T, r io.Reader) (o offer) {
	must(t, binary.Read(r, binary.BigEndian, &o))
	return o
}

// asOtherUser runs f in a thread of another user, which ends afterwards.
func asOtherUser(t *testing.T, f func() error) {
	const unchanged, other = ^uintptr(0), 12345
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		if _, _, errno := unix.RawSyscall(unix.SYS_SETRESUID, unchanged, other, unchanged); errno != 0 {
			done <- errno
			return
		}
		done <- f()
	}()
	must(t, <-done)
}

func wantNothing(t *testing.T, c net.Conn) {
	t.Helper()
	defer c.Close()
	c.SetDeadline(time.Now().Add(5 * time.Second))
	if got, _ := io.ReadAll(c); len(got) > 0 {
		t.Errorf("a stranger has read %x", got)
	}
}

func TestAnotherUserWhoConnectsFirstGetsNothing(t *testing.T) {
	stream, done := begin(t, Offer)
	o := readOffer(t, stream)
	var stranger *net.UnixConn
	asOtherUser(t, func() (err error) {
		stranger, err = net.DialUnix("unix", nil, o.address())
		return err
	})
	stranger.Write(o.Node[:])
	node := o.dial()
	defer node.Close()
	node.Write(o.Node[:])
	stream.Write([]byte{connected})
	must(t, (<-done).err)
	wantNothing(t, stranger)
	must(t, o.Opener.expect(t.Context(), node))
}

func TestANodeDeclinesTheSocketOfAnotherUser(t *testing.T) {
	o := readOffer(t, rand.Reader)
	var listener *net.UnixListener
	asOtherUser(t, func() (err error) {
		listener, err = net.ListenUnix("unix", o.address())
		return err
	})
	defer listener.Close()
	wantDeclined(t, o)
	stranger, err := listener.Accept()
	must(t, err)
	wantNothing(t, stranger)
}

func TestANodeDeclinesASocketThatIsNotHere(t *testing.T) {
	wantDeclined(t, readOffer(t, rand.Reader))
	wantDeclined(t, offer{})
}

func wantDeclined(t *testing.T, o offer) {
	t.Helper()
	stream, done := begin(t, Answer)
	if isConnected, err := ask(stream, o); isConnected || err != nil {
		t.Fatalf("connected: %v, %v", isConnected, err)
	}
	if got := <-done; got != (outcome{}) {
		t.Errorf("got %v", got)
	}
}

func TestTheOpenerRequiresTheSecret(t *testing.T) {
	stream, done := begin(t, Offer)
	o := readOffer(t, stream)
	stranger := o.dial()
	stranger.Write(o.Name[:])
	stream.Write([]byte{connected})
	if got := <-done; got.socket != nil || !errors.Is(got.err, ErrHandshake) {
		t.Errorf("got %v", got)
	}
	wantNothing(t, stranger)
}

func TestTheNodeRequiresTheSecret(t *testing.T) {
	o := readOffer(t, rand.Reader)
	listener, err := net.ListenUnix("unix", o.address())
	must(t, err)
	defer listener.Close()
	stream, done := begin(t, Answer)
	_, err = ask(stream, o)
	must(t, err)
	stranger, err := listener.Accept()
	must(t, err)
	defer stranger.Close()
	io.CopyN(stranger, stranger, int64(len(o.Node)))
	if got := <-done; got.socket != nil || !errors.Is(got.err, ErrHandshake) {
		t.Errorf("got %v", got)
	}
}

func TestAFrozenOpenerDoesNotKeepANodeFromStopping(t *testing.T) {
	o := readOffer(t, rand.Reader)
	listener, err := net.ListenUnix("unix", o.address())
	must(t, err)
	defer listener.Close()
	running, stop := context.WithCancel(t.Context())
	stream, done := begin(t, func(_ context.Context, s io.ReadWriter) (*net.UnixConn, error) { return Answer(running, s) })
	_, err = ask(stream, o)
	stop()
	must(t, err)
	if got := <-done; got.err == nil {
		t.Errorf("got %v", got)
	}
}
