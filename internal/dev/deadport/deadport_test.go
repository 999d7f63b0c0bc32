package deadport

import (
	"errors"
	"net"
	"runtime"
	"syscall"
	"testing"
)

func TestPortRefusesAndStaysTaken(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("other systems report refusals and conflicts differently")
	}
	at := New(t).String()
	if _, err := net.Dial("tcp4", at); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Error("dial:", err)
	}
	if _, err := net.Listen("tcp4", at); !errors.Is(err, syscall.EADDRINUSE) {
		t.Error("listen:", err)
	}
}
