package line

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// smallBuffers gives a socket the segments of Ethernet and a small window. With those of loopback,
// the sender's kernel would take megabytes at once, and the sender would overrate its line.
func smallBuffers(_, _ string, socket syscall.RawConn) error {
	var failed error
	err := socket.Control(func(fd uintptr) {
		failed = errors.Join(
			syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, 1460),
			syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 64<<10))
	})
	return errors.Join(err, failed)
}

// openedBy reports whether one of these processes holds the other end of an accepted connection.
func openedBy(pids []int, accepted net.Conn) bool {
	if len(pids) == 0 {
		return false
	}
	socket := ""
	for try := 0; socket == "" && try < 5; try++ { // the table may skip a row while other sockets close
		socket = socketName(accepted.RemoteAddr().(*net.TCPAddr).Port, accepted.LocalAddr().(*net.TCPAddr).Port)
	}
	for _, pid := range pids {
		files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
		for _, file := range files {
			if name, err := os.Readlink(file); err == nil && name == socket {
				return true
			}
		}
	}
	return false
}

// socketName returns what /proc calls the socket that leads from one port to another, or "".
func socketName(from, to int) string {
	const local, remote, inode = 1, 2, 9
	table, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		return ""
	}
	fromPort, toPort := fmt.Sprintf(":%04X", from), fmt.Sprintf(":%04X", to)
	for row := range strings.Lines(string(table)) {
		if f := strings.Fields(row); len(f) > inode && strings.HasSuffix(f[local], fromPort) && strings.HasSuffix(f[remote], toPort) {
			return "socket:[" + f[inode] + "]"
		}
	}
	return ""
}
