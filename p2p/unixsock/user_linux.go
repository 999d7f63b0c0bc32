package unixsock

import (
	"net"
	"os"

	"golang.org/x/sys/unix"
)

// Supported says whether this system has abstract sockets, and tells who is at their other end.
const Supported = true

func isOwnUser(socket *net.UnixConn) (isOwn bool) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return false
	}
	err = raw.Control(func(fd uintptr) {
		peer, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
		isOwn = err == nil && int(peer.Uid) == os.Geteuid()
	})
	return err == nil && isOwn
}
