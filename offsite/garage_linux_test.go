//go:build slow

package offsite_test

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

const garageSettings = `metadata_dir = "%[1]s/meta"
data_dir = "%[1]s/data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:%[2]s"
rpc_public_addr = "127.0.0.1:%[2]s"
rpc_secret = "%064[3]d"

[s3_api]
s3_region = "garage"
api_bind_addr = "%[4]s"
`

// startGarage returns the address of a bucket on a cluster of one node.
func startGarage(t *testing.T, dir string, key remote.Credentials) string {
	host, settings := "127.0.0.1:"+freePort(t), filepath.Join(dir, "garage.toml")
	must(t, os.WriteFile(settings, fmt.Appendf(nil, garageSettings, dir, freePort(t), 1, host), 0o600))
	serve(t, nil, "garage", "-c", settings, "server")
	garage := func(words string) *exec.Cmd {
		return exec.Command("garage", append([]string{"-c", settings}, strings.Fields(words)...)...)
	}
	await(t, func() error { return garage("status").Run() })
	node, err := garage("node id -q").Output()
	must(t, err)
	for _, step := range []string{
		fmt.Sprintf("layout assign -z home -c 1G %.16s", node), "layout apply --version 1", "bucket create plain",
		"key import --yes " + key.AccessKey + " " + key.SecretKey, "bucket allow --read --write plain --key " + key.AccessKey,
	} {
		if said, err := garage(step).CombinedOutput(); err != nil {
			t.Fatalf("garage %s: %v: %s", step, err, said)
		}
	}
	return "http://" + host + "/plain"
}

func TestGarage(t *testing.T) {
	dir, key := t.TempDir(), remote.Credentials{AccessKey: "GK" + strings.Repeat("0a", 12), SecretKey: strings.Repeat("0b", 32)}
	bucket, c := startGarage(t, dir, key), newCustomer(t)
	c.copyToDisk(t)
	withoutWaits := func(a remote.Address, key remote.Credentials, o remote.Options) (remote.Conn, error) {
		o.Clock = new(remotetest.Clock)
		return remote.Open(a, key, o)
	}
	storage, copied := c.at(t, bucket+"/suite", remote.Open), c.at(t, bucket+"/my+copy", withoutWaits)
	storage.key, copied.key = key, key
	copied.behaves(false)

	flipLargest(t, filepath.Join(dir, "data"))
	if r, err := copied.run(offsite.Wholly); err != nil || r.Sent != 1 || r.Harm != (destination.Harm{Damaged: 1}) {
		t.Fatalf("after a flipped bit: %v, %+v", err, r)
	}
	copied.recoversCalmly()
	remotetest.Suite(t, storage.open(), false)
}

// flipLargest changes one bit of the largest file below a folder.
func flipLargest(t *testing.T, dir string) {
	var largest string
	var content []byte
	must(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if p, _ := os.ReadFile(path); len(p) > len(content) {
			largest, content = path, p
		}
		return err
	}))
	content[len(content)/2] ^= 1
	must(t, os.WriteFile(largest, content, 0o600))
}
