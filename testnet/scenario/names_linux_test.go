//go:build slow

package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// ownNames moves the test's goroutine, and the programs that it starts, into a network with only loopback
// and a hosts file of its own. It returns a function that points node.test at an address.
func ownNames(t *testing.T) (point func(ip string)) {
	t.Helper()
	runtime.LockOSThread() // never unlocked: the thread ends with the test
	if err := unix.Unshare(unix.CLONE_NEWNET | unix.CLONE_NEWNS); err != nil {
		apart(t, errors.Join(testnet.ErrNamespace, err))
	}
	if _, err := os.Stat("/proc/sys/net/ipv6"); err != nil {
		t.Skip("this kernel has no IPv6")
	}
	s, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	must(t, err)
	defer unix.Close(s)
	lo, err := unix.NewIfreq("lo")
	must(t, err)
	lo.SetUint16(unix.IFF_UP | unix.IFF_RUNNING)
	must(t, unix.IoctlIfreq(s, unix.SIOCSIFFLAGS, lo))

	hosts := filepath.Join(t.TempDir(), "hosts")
	must(t, os.WriteFile(hosts, nil, 0o644))
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		t.Skip("mounts cannot be made private here:", err)
	}
	if err := unix.Mount(hosts, "/etc/hosts", "", unix.MS_BIND, ""); err != nil {
		t.Skip("the hosts file cannot be replaced here:", err)
	}
	return func(ip string) { must(t, os.WriteFile(hosts, []byte(ip+" node.test\n"), 0o644)) }
}

// All nodes are known by a DNS name. They move from IPv4 to IPv6 alone, and the name follows: the
// merchant's machine backs up again, and the kit printed before the move still recovers the files.
func TestNodesMoveBehindTheirName(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	if testing.Short() {
		t.Skip("starts processes")
	}
	point, dir := ownNames(t), t.TempDir()
	shop := Machine{Program: program, Dir: filepath.Join(dir, "shop")}
	run := func(m Machine, args ...string) string {
		var out strings.Builder
		r, err := m.Do(t.Context(), Call{Args: args, Stdout: &out})
		wantCode(t, r, err, 0)
		return out.String()
	}
	var nodes, bootstrap []string
	for i := range 4 {
		node, key := filepath.Join(dir, fmt.Sprint("node-", i)), filepath.Join(dir, fmt.Sprint("op-", i))
		name := fmt.Sprint("/dns/node.test/tcp/471", i)
		run(shop, "operator", "init", "--key", key, "--name", fmt.Sprint("op-", i))
		args := []string{
			"node", "init", "--dir", node, "--operator", key, "--capacity", "1GB", "--zone", fmt.Sprint("zone-", i), "--network", "test-names",
			"--listen", fmt.Sprint("/ip4/127.0.0.1/tcp/471", i), "--announce", name,
		}
		if i > 0 {
			args = append(args, "--bootstrap", bootstrap[0])
		}
		nodes, bootstrap = append(nodes, node), append(bootstrap, name+"/p2p/"+regexp.MustCompile(`12D3Koo\w+`).FindString(run(shop, args...)))
	}
	start := func() (stop func()) {
		var running []*Running
		stop = func() {
			for _, r := range running {
				must(t, r.Kill())
				_, err := r.Wait()
				must(t, err)
			}
			running = nil
		}
		t.Cleanup(stop)
		for _, node := range nodes {
			r, err := shop.Start(t.Context(), Call{Args: []string{"node", "run", "--dir", node}})
			must(t, err)
			running = append(running, r)
		}
		return stop
	}
	until := func(ok func(Report) bool, args ...string) {
		wait(t, args[0]+" succeeds", func() bool {
			r, err := shop.Run(t.Context(), args...)
			must(t, err)
			t.Log(args[0], r)
			shop.awaitRepair(t, r)
			return r.Code == 0 && ok(r)
		})
	}
	data, kit := t.TempDir(), filepath.Join(dir, "kit")
	backUp := func(seed byte) {
		must(t, os.WriteFile(filepath.Join(data, fmt.Sprint(seed)), noise(100_000, seed), 0o600))
		until(func(r Report) bool { return r.Complete }, "backup", data)
	}

	point("127.0.0.1")
	stop := start()
	until(func(Report) bool { return true }, "vault", "create", vaultName, "--bootstrap", strings.Join(bootstrap, ","), "--code", "2/4", "--kit", kit, "--yes")
	backUp(1)
	stop()

	point("::1")
	for _, node := range nodes {
		path := filepath.Join(node, "node.toml")
		text, err := os.ReadFile(path)
		must(t, err)
		must(t, os.WriteFile(path, []byte(strings.ReplaceAll(string(text), "/ip4/127.0.0.1/", "/ip6/::1/")), 0o600))
	}
	stop = start()
	backUp(2)
	empty, target := Machine{Program: program, Dir: filepath.Join(dir, "empty")}, t.TempDir()
	run(empty, "recover", "--phrase-file", kit)
	run(empty, "restore", "latest", "--target", target)
	wantBack(t, data, target)
	stop()
}
