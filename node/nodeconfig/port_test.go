//go:build slow

package nodeconfig

import (
	"errors"
	"net"
	"strings"
	"syscall"
	"testing"
)

func TestFreeListenSkipsTakenPorts(t *testing.T) {
	listen, err := freeListen([]string{"0.0.0.0", "::"}, func(host string, port int) error {
		if port == 4710 || port == 4711 && host == "::" {
			return syscall.EADDRINUSE
		}
		return nil
	})
	if got := strings.Join(listen, " "); got != "/ip4/0.0.0.0/tcp/4712 /ip6/::/tcp/4712" || err != nil {
		t.Error(got, err)
	}
	if _, err := freeListen([]string{"0.0.0.0"}, func(string, int) error { return syscall.EADDRINUSE }); !errors.Is(err, syscall.EADDRINUSE) {
		t.Error(err)
	}
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if tryPort("127.0.0.1", l.Addr().(*net.TCPAddr).Port) == nil {
		t.Error("a taken port counts as free")
	}
}
