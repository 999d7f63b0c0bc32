package scenario

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"holdfast/internal/effort"
	"holdfast/testnet"
)

// unpackVersionOne returns a copy of what vault/testdata/version-1.md describes.
func unpackVersionOne(t *testing.T) string {
	t.Helper()
	f, err := os.Open("../../vault/testdata/version-1.tar.zst")
	must(t, err)
	defer f.Close()
	z, err := zstd.NewReader(f)
	must(t, err)
	defer z.Close()
	dir := t.TempDir()
	tar := exec.CommandContext(t.Context(), "tar", "-xpf", "-", "-C", dir)
	tar.Stdin = z
	if out, err := tar.CombinedOutput(); err != nil {
		t.Fatalf("tar: %v: %s", err, out)
	}
	return dir
}

func TestRescueReaderOpensVersionOne(t *testing.T) {
	t.Parallel()
	r, dir := newRescuer(t), unpackVersionOne(t)
	const newest, forgotten = "252fa19d53b9", "3c82dca5c871"
	net, kit := filepath.Join(dir, "net"), filepath.Join(dir, "kit.txt")
	wantSource := func(t *testing.T, target string) {
		t.Helper()
		_, err := testnet.Compare(t.Context(), filepath.Join(dir, "source"), filepath.Join(target, "srv/shop"))
		must(t, err)
	}
	t.Run("words and two disks", func(t *testing.T) {
		target := t.TempDir()
		out, said := r.run(t, 0, volumes(net, 2, 4), "--phrase-file", kit, "extract", "all", target)
		if n := strings.Count(out, "\n"); n != 5 {
			t.Errorf("%d snapshots, want 5:\n%s", n, out)
		}
		wantText(t, said, forgotten+" was forgotten")
		wantSource(t, filepath.Join(target, newest))
	})
	t.Run("key files and the other two disks", func(t *testing.T) {
		effort.Slow(t)
		target, keys := t.TempDir(), filepath.Join(dir, "guardians")
		r.run(t, 0, volumes(net, 1, 3), "--share", keys+"/anna.key", "--share", keys+"/cleo.key", "extract", newest, target)
		wantSource(t, target)
	})
	t.Run("the trash", func(t *testing.T) {
		effort.Slow(t)
		target := t.TempDir()
		r.run(t, 0, []string{net}, "--phrase-file", kit, "extract", forgotten, target, "/srv/shop/gone.bin")
		if got, err := os.ReadFile(filepath.Join(target, "srv/shop/gone.bin")); err != nil || len(got) != 20000 {
			t.Errorf("%d bytes, %v", len(got), err)
		}
	})
	t.Run("a false disk", func(t *testing.T) {
		effort.Slow(t)
		disk := filepath.Join(t.TempDir(), "false")
		r.script(t, 0, "testdata/rescue_false_disk.py", net, kit, newest, disk)
		out, said := r.run(t, 1, []string{disk, net}, "--phrase-file", kit, "snapshots")
		wantText(t, out, newest)
		wantText(t, said, "another entry", "INCOMPLETE")
	})
	t.Run("false charters", func(t *testing.T) {
		effort.Slow(t)
		disk, keys := filepath.Join(t.TempDir(), "false"), filepath.Join(dir, "guardians")
		r.script(t, 0, "testdata/rescue_false_charter.py", net, keys+"/anna.key", disk)
		out, _ := r.run(t, 0, []string{disk, net}, "--share", keys+"/anna.key", "--share", keys+"/cleo.key", "snapshots")
		wantText(t, out, newest)
	})
	t.Run("the other vault", func(t *testing.T) {
		effort.Slow(t)
		out, _ := r.run(t, 0, []string{net}, "--phrase-file", filepath.Join(dir, "lone.txt"), "ls", "all")
		wantText(t, out, "/srv/shop/docs/link -> a.txt", "/srv/shop/docs/ü b.txt")
	})
}
