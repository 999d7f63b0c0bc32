//go:build slow

package offsite_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/offsite/remote"
)

// cephConfig is a cluster of one monitor and one OSD in memory, on loopback, without authentication between them.
const cephConfig = `[global]
fsid = %[1]s
mon host = %[2]s
mon data = %[3]s/mon
mon data avail crit = 1
mon cluster log file = /dev/null
ms mon client mode = crc
auth cluster required = none
auth service required = none
auth client required = none
keyring = %[3]s/keyring
run dir = %[3]s
crash dir = %[3]s
admin socket =
log file =
osd crush chooseleaf type = 0
osd pool default size = 1
osd pool default pg num = 4
osd pool default pg autoscale mode = off

[osd]
public addr = 127.0.0.1
cluster addr = 127.0.0.1
osd data = %[3]s/osd
osd objectstore = memstore

[client]
rgw data = %[3]s
rgw frontends = beast endpoint=%[4]s
rgw thread pool size = 32
`

// startCeph returns the host of the S3 gateway, and a function that runs a program of the cluster to its end.
func startCeph(t *testing.T) (host string, run func(program string, args ...string)) {
	const cluster = "6f1c0a52-3b7e-4d19-9a40-5c2e8d7b1f03"
	dir, monitor := t.TempDir(), "[v2:127.0.0.1:"+freePort(t)+"]"
	host, config, monmap := "127.0.0.1:"+freePort(t), filepath.Join(dir, "ceph.conf"), filepath.Join(dir, "monmap")
	must(t, os.WriteFile(config, fmt.Appendf(nil, cephConfig, cluster, monitor, dir, host), 0o600))
	must(t, os.Mkdir(filepath.Join(dir, "osd"), 0o700))
	env := []string{"CEPH_CONF=" + config}
	run = func(program string, args ...string) {
		c := exec.Command("timeout", append([]string{"5m", program}, args...)...)
		c.Env = append(os.Environ(), env...)
		if said, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", program, err, said)
		}
	}
	run("monmaptool", "--create", "--fsid", cluster, "--addv", "a", monitor, monmap)
	run("ceph-mon", "-i", "a", "--mkfs", "--monmap", monmap)
	serve(t, env, "ceph-mon", "-i", "a", "-f")
	run("ceph", "osd", "create")
	run("ceph-osd", "-i", "0", "--mkfs")
	serve(t, env, "ceph-osd", "-i", "0", "-f")
	serve(t, env, "radosgw", "-f")
	return host, run
}

func TestCeph(t *testing.T) {
	effort.Slow(t)
	for _, program := range []string{"radosgw", "ceph-mon", "ceph-osd"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	host, run := startCeph(t)
	await(t, func() error {
		c, err := net.Dial("tcp", host)
		if err != nil {
			return err
		}
		return c.Close()
	})
	users := map[string][]string{"plain": nil, "tenant": {"--tenant", "shop"}}
	for user, flags := range users {
		key := remote.Credentials{AccessKey: user + "-key", SecretKey: serverKey.SecretKey}
		run("radosgw-admin", append([]string{"user", "create", "--uid", user, "--display-name", user, "--access-key", key.AccessKey, "--secret", key.SecretKey}, flags...)...)
		t.Run(user, func(t *testing.T) { tryServer(t, host, key) })
	}
}
