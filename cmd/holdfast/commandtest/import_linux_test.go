//go:build slow

package commandtest

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
)

func TestTenResticSnapshotsRestoreIdentically(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "only starts programs")
	if _, err := exec.LookPath("restic"); err != nil {
		t.Skip("restic is not installed")
	}
	dir := t.TempDir()
	run := func(args ...string) []byte {
		t.Helper()
		var said bytes.Buffer
		c := exec.Command(args[0], args[1:]...)
		c.Dir, c.Stderr = dir, &said
		c.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "RESTIC_PASSWORD=secret"}
		out, err := c.Output()
		if err != nil {
			t.Fatalf("%v: %v: %s", args, err, &said)
		}
		return out
	}
	script, err := filepath.Abs("../../../vault/carry/restic/testdata/make.sh")
	if err != nil {
		t.Fatal(err)
	}
	run("bash", script, "repo", "2", "1500000") // 11 MB: more than one blob
	run("holdfast", "testnet", "up", "--nodes", "4", "--dir", "net")
	defer run("holdfast", "testnet", "down", "--dir", "net")
	run("holdfast", "vault", "create", "shop", "--bootstrap", "net/bootstrap", "--kit", "kit.txt", "--yes")
	var got struct {
		From     string `json:"restic_id"`
		To       string `json:"snapshot_id"`
		Read     int    `json:"bytes_read"`
		Imported int
	}
	for line := range bytes.Lines(run("holdfast", "import", "restic", "repo", "--json", "-q")) {
		if err := json.Unmarshal(line, &got); err != nil || got.Imported > 0 {
			break
		}
		run("restic", "-r", "repo", "--no-cache", "--no-lock", "restore", got.From, "-t", got.From)
		run("holdfast", "restore", got.To, "-t", got.To)
		theirs, ours := describeRestored(t, filepath.Join(dir, got.From)), describeRestored(t, filepath.Join(dir, got.To))
		theirs = strings.Replace(theirs, `"/shop.sql" 100644`, `"/shop.sql" 100600`, 1) // a dump comes back private
		if theirs != ours || ours == "" {
			t.Errorf("restic restores\n%s\nholdfast restores\n%s", theirs, ours)
		}
	}
	if got.Imported != 10 || got.Read > 12e6 {
		t.Errorf("imported %d snapshots, and read %d bytes", got.Imported, got.Read)
	}
	run("holdfast", "check", "--read-data")
}

// describeRestored returns a line for all that a restore decides about each item below root.
func describeRestored(t *testing.T, root string) string {
	var out strings.Builder
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		var s unix.Stat_t
		if err := cmp.Or(err, unix.Lstat(path, &s)); err != nil || path == root {
			return err
		}
		var data []byte
		if e.Type().IsRegular() {
			data, err = os.ReadFile(path)
		}
		target, _ := os.Readlink(path)
		fmt.Fprintf(&out, "%q %o %d:%d %v %d %q %.8x", path[len(root):], s.Mode, s.Uid, s.Gid, s.Mtim, s.Nlink, target, sha256.Sum256(data))
		buf := make([]byte, 4096)
		n, _ := unix.Llistxattr(path, buf)
		for _, name := range slices.Sorted(strings.SplitSeq(string(buf[:max(n, 0)]), "\x00")) {
			if n, err := unix.Lgetxattr(path, name, buf); err == nil {
				fmt.Fprintf(&out, " %s=%q", name, buf[:n])
			}
		}
		out.WriteByte('\n')
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out.String()
}
