//go:build !linux

package line

import (
	"net"
	"syscall"
)

func smallBuffers(string, string, syscall.RawConn) error { return nil }
func openedBy([]int, net.Conn) bool                      { return false }
