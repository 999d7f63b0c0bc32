//go:build slow

package commandtest

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/dev/effort"
	"holdfast/vault/restore"
	"holdfast/vault/vaulttest"
)

// obeyModes makes file modes hold for this goroutine, also as root. Its thread ends with it.
func obeyModes(t *testing.T) {
	runtime.LockOSThread()
	var none [2]unix.CapUserData
	if err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]); err != nil {
		t.Skip(err)
	}
}

func TestDiskWithoutPermission(t *testing.T) {
	effort.Slow(t)
	dir := t.TempDir()
	t.Setenv(cli.EnvCache, t.TempDir())
	vaulttest.Unpack(t, "../../../vault/testdata/version-1.tar.zst", dir)
	t.Chdir(dir)
	const volume = "net/nodes/node-2/volume"
	for _, c := range []struct {
		closed, args string
		code         int
	}{
		{"a", "--from a --target out", 1},
		{"f", "--from f --snapshot latest:/srv/shop/random.bin --target one", 1},
		{"b", "missing --from b/volume", 1},
		{"c/node", "missing --from c --copy-to copies", 1},
		{volume + "/ledger", "missing --from " + volume, 1},
		{volume + "/ledger/member.db", "missing --from " + volume, 1},
		{"d", "missing --from d --snapshot 252fa19d", 0},
		{"e/lost+found", "missing --from e e/lost+found", 0},
		{volume + "/lost+found", "missing --from " + volume, 0},
		{volume + "/.snapshots", "missing --from " + volume, 0},
	} {
		t.Run(c.closed, func(t *testing.T) {
			if _, err := os.Stat(c.closed); errors.Is(err, os.ErrNotExist) {
				os.MkdirAll(c.closed, 0o700) // Chmod reports a failure
			}
			if err := os.Chmod(c.closed, 0); err != nil {
				t.Fatal(err)
			}
			defer os.Chmod(c.closed, 0o700)
			obeyModes(t)
			a, _, said := clitest.New()
			args := strings.Fields("recover " + c.args + " --offline --phrase-file kit.txt --from net/nodes/node-1 net/nodes/node-3")
			if code := root.Execute(t.Context(), args, a); code != c.code || code != 0 && !strings.Contains(said.String(), "as root") {
				t.Errorf("exit code %d, want %d: %s", code, c.code, said)
			}
		})
	}
	report, _ := os.ReadFile(filepath.Join("out", restore.ReportName))
	if _, err := os.Stat("out/machine-1/srv/shop/random.bin"); err != nil || !strings.Contains(string(report), `"exit_code":1,`) {
		t.Errorf("%v: %s", err, report)
	}
}
