package sockets

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"syscall"
)

// This file keeps the addresses of a network in memory off the real one. Code that has lost its context's machine
// falls back to System, and would dial them there.

// ErrFenced refuses an address after Fence.
var ErrFenced = errors.New("this process has a network in memory, and uses only loopback of the real one")

var fenced atomic.Bool

// Fence makes System refuse all but loopback, for the rest of the process.
func Fence() { fenced.Store(true) }

// IsReal reports whether libraries that open sockets of their own, as those for routers do, may work for a context.
func IsReal(ctx context.Context) bool { return Of(ctx) == System{} && !fenced.Load() }

func checkFence(host string) error {
	if !fenced.Load() {
		return nil
	}
	if ip, err := netip.ParseAddr(host); err == nil && ip.IsLoopback() {
		return nil
	}
	return fmt.Errorf("%s: %w", host, ErrFenced)
}

func fenceControl(_, address string, _ syscall.RawConn) error {
	host, _, _ := net.SplitHostPort(address) // package net has resolved it
	return checkFence(host)
}
