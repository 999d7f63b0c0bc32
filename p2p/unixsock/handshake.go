package unixsock

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"net"
)

// ErrHandshake says that a socket was agreed on, but did not lead to the other end of the stream.
var ErrHandshake = errors.New("the local socket does not lead to the peer")

// offer is the opener's first message. Each field is random, and an offer of zeros names no socket.
type offer struct {
	Name   [16]byte
	Node   secret // which the node writes to the socket
	Opener secret // which the opener writes in return
}

type secret [16]byte

// The node answers an offer with one of these bytes.
const (
	declined  = 0
	connected = 1
)

// sendBuffer lets a sender run ahead while the receiver writes to its disk. The kernel may grant less.
const sendBuffer = 1 << 20

// address lies in the abstract namespace, so it leaves no file. The prefix keeps a peer from naming another program's socket.
func (o offer) address() *net.UnixAddr {
	return &net.UnixAddr{Net: "unix", Name: "@holdfast/" + hex.EncodeToString(o.Name[:])}
}

// Offer is the opener's side of the handshake. It returns nil if the bytes stay on the stream.
// The caller must reset the stream when ctx ends, and after an error.
func Offer(ctx context.Context, stream io.ReadWriter) (*net.UnixConn, error) {
	var o offer
	if err := binary.Read(rand.Reader, binary.BigEndian, &o); err != nil {
		return nil, err
	}
	listener, err := net.ListenUnix("unix", o.address())
	if err != nil { // as in a sandbox without Unix sockets
		_, err := ask(stream, offer{})
		return nil, err
	}
	defer listener.Close()
	if isConnected, err := ask(stream, o); !isConnected {
		return nil, err
	}
	socket, err := acceptOwnUser(ctx, listener)
	if err != nil {
		return nil, errors.Join(ErrHandshake, err)
	}
	if err = o.Node.expect(ctx, socket); err == nil {
		_, err = socket.Write(o.Opener[:])
	}
	if err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	return socket, nil
}

func ask(stream io.ReadWriter, o offer) (isConnected bool, err error) {
	if err := binary.Write(stream, binary.BigEndian, o); err != nil {
		return false, err
	}
	var answer [1]byte
	_, err = io.ReadFull(stream, answer[:])
	return err == nil && answer[0] == connected, err
}

// acceptOwnUser hangs up on other users, who can see the socket's name.
func acceptOwnUser(ctx context.Context, listener *net.UnixListener) (*net.UnixConn, error) {
	defer context.AfterFunc(ctx, func() { _ = listener.Close() })()
	for {
		socket, err := listener.AcceptUnix()
		if err != nil || prepare(socket) {
			return socket, err
		}
	}
}

// Answer is the node's side of the handshake. It has the same contract as Offer.
func Answer(ctx context.Context, stream io.ReadWriter) (*net.UnixConn, error) {
	var o offer
	if err := binary.Read(stream, binary.BigEndian, &o); err != nil {
		return nil, err
	}
	socket := o.dial()
	if socket == nil {
		_, err := stream.Write([]byte{declined})
		return nil, err
	}
	_, err := socket.Write(o.Node[:])
	if err == nil {
		_, err = stream.Write([]byte{connected})
	}
	if err == nil {
		err = o.Opener.expect(ctx, socket)
	}
	if err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	return socket, nil
}

// dial returns nil unless a process of this user listens. It does not wait, even if the listener's queue is full.
func (o offer) dial() *net.UnixConn {
	if o == (offer{}) {
		return nil
	}
	socket, err := net.DialUnix("unix", nil, o.address())
	if err != nil || !prepare(socket) {
		return nil
	}
	return socket
}

// prepare reports whether a new socket may be used, and closes it if not.
//
// SPEC: Each side MUST close a socket whose other end belongs to another user, before it writes anything.
func prepare(socket *net.UnixConn) bool {
	if !isOwnUser(socket) {
		_ = socket.Close()
		return false
	}
	_ = socket.SetWriteBuffer(sendBuffer) // the default is only slower
	return true
}

func (s secret) expect(ctx context.Context, socket net.Conn) error {
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	var got secret
	if _, err := io.ReadFull(socket, got[:]); err != nil {
		return errors.Join(ErrHandshake, err)
	}
	if subtle.ConstantTimeCompare(got[:], s[:]) != 1 {
		return ErrHandshake
	}
	return nil
}
