package reach

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"holdfast/internal/system/sockets"
)

func TestAnnouncedAddressFollowsThePrefix(t *testing.T) {
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip(err)
	}
	runtime.LockOSThread() // the thread ends with the test, and takes the namespace along
	if err := syscall.Unshare(syscall.CLONE_NEWNET); err != nil {
		t.Skip("no network namespace:", err)
	}
	ip := func(args string) string {
		out, err := exec.Command("ip", strings.Fields(args)...).CombinedOutput()
		if err != nil {
			t.Fatalf("ip %s: %v: %s", args, err, out)
		}
		return string(out)
	}
	ip("link add lan type veth peer name router")
	for name, value := range map[string]string{"use_tempaddr": "2", "accept_dad": "0"} {
		if err := os.WriteFile("/proc/sys/net/ipv6/conf/lan/"+name, []byte(value), 0o600); err != nil {
			t.Skip("no IPv6:", err)
		}
	}
	ip("link set lan up")
	for _, step := range []struct{ event, command, want string }{
		{"only IPv4", "add 192.0.2.1/24", ""},
		{"a private prefix", "add fd00::1/64", "fd00::1"},
		{"a public prefix", "add 2001:db8:a::1/64", "2001:db8:a::1"},
		{"a second address in it", "add 2001:db8:a::2/64", "2001:db8:a::1"},
		{"a newer private prefix", "add fd00:1::1/64", "2001:db8:a::1"},
		{"the older address is deprecated", "change 2001:db8:a::1/64 preferred_lft 0", "2001:db8:a::2"},
		{"a new prefix, while the old one seems valid", "add 2001:db8:b::1/64 mngtmpaddr valid_lft 9000 preferred_lft 9000", "2001:db8:b::1"},
		{"a prefix that is deprecated from the start", "add 2001:db8:c::1/64 preferred_lft 0", "2001:db8:b::1"},
	} {
		ip("address " + step.command + " dev lan")
		if got, want := fmt.Sprint(interfaceAddrs(sockets.System{})), "["+strings.TrimSpace("192.0.2.1 "+step.want)+"]"; got != want {
			t.Errorf("%s: %s, want %s", step.event, got, want)
		}
	}
	temporary := strings.Fields(ip("-oneline -6 address show dev lan temporary"))
	lasting := fmt.Sprint(sockets.System{}.Interfaces())
	if len(temporary) < 4 || strings.Contains(lasting, strings.TrimSuffix(temporary[3], "/64")) {
		t.Errorf("the interfaces are %s, and the temporary address is %q", lasting, temporary)
	}
}
