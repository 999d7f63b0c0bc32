//go:build !linux

package unixsock

import "net"

// Supported says whether this system has abstract sockets, and tells who is at their other end.
const Supported = false

func isOwnUser(*net.UnixConn) bool { return false }
