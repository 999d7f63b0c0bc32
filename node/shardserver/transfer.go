package shardserver

import (
	"context"
	"io"

	"holdfast/node/traffic"
	"holdfast/p2p/shardrpc"
)

// This file holds the rule of what payload is moved for, and what of it is limited:
// everything that comes over the network or goes there, served or asked for.

// putClass says what a row is put for: one without a nonce comes from a steward.
func (s *session) putClass(nonce shardrpc.Nonce) traffic.Class {
	if nonce == (shardrpc.Nonce{}) {
		return traffic.ClassRepair
	}
	return traffic.ClassPut
}

// getClass says what a row is read for: other nodes read in order to repair.
func (s *session) getClass() traffic.Class {
	if s.steward() {
		return traffic.ClassRepair
	}
	return traffic.ClassGet
}

// receiving begins a transfer from the peer.
func (s *session) receiving(ctx context.Context, c traffic.Class, r io.Reader) (slow io.Reader, done func(), err error) {
	if s.local {
		return r, func() {}, nil
	}
	done, err = s.Throttle.Down.Begin(s.subnet(), c)
	return s.Throttle.Down.Reader(ctx, c, s.Throttle.CountReceived(s.vault, c, r)), done, err
}

// sending begins a transfer to the peer.
func (s *session) sending(ctx context.Context, c traffic.Class) (slow func(w io.Writer) io.Writer, done func(), err error) {
	if s.local {
		return func(w io.Writer) io.Writer { return w }, func() {}, nil
	}
	done, err = s.Throttle.Up.Begin(s.subnet(), c)
	return func(w io.Writer) io.Writer { return s.Throttle.Up.Writer(ctx, c, s.Throttle.CountSent(s.vault, c, w)) }, done, err
}
