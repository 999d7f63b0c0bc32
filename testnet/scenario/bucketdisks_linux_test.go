//go:build slow

package scenario

import (
	"bytes"
	"context"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/dev/effort"
	"holdfast/testnet"
	"holdfast/vault/local"
	"holdfast/vault/vaulttest"
)

const bucketFixture = "../../vault/testdata/buckets-1.tar.zst"

// bucketRuins is the folder of a bucketStory.
type bucketRuins struct {
	*testing.T
	dir   string
	disks []string
}

func unpackBuckets(t *testing.T, nodes ...int) bucketRuins {
	t.Helper()
	effort.Slow(t)
	t.Parallel()
	r := bucketRuins{T: t, dir: t.TempDir()}
	vaulttest.Unpack(t, bucketFixture, r.dir)
	return r.on(nodes...)
}

func (r bucketRuins) on(nodes ...int) bucketRuins {
	r.disks = volumes(filepath.Join(r.dir, "net"), nodes...)
	return r
}

// recover returns all that holdfast recover has printed.
func (r bucketRuins) recover(code int, args ...string) string {
	r.Helper()
	var out strings.Builder
	args = slices.Concat([]string{"recover"}, args, []string{"--offline", "--phrase-file", r.dir + "/kit.txt", "--from"}, r.disks)
	report, err := Machine{Program: program, Dir: r.TempDir()}.Do(r.Context(), Call{Args: args, Stdout: &out})
	wantCode(r, report, err, code)
	return out.String() + report.Said
}

// rescue returns all that the Python reader has printed.
func (r bucketRuins) rescue(code int, args ...string) string {
	r.Helper()
	out, said := newRescuer(r.T).run(r.T, code, r.disks, append([]string{"--phrase-file", r.dir + "/kit.txt"}, args...)...)
	return out + said
}

func (r bucketRuins) at(state string) []string {
	return []string{"--at", string(contentOf(r.T, filepath.Join(r.dir, "states", state, "time")))}
}

// wantFromBoth restores a bucket with both readers, and returns what each has printed.
func (r bucketRuins) wantFromBoth(whole bool, state, name string, flags ...string) []string {
	r.Helper()
	code, pythonCode := 22, 1
	if whole {
		code, pythonCode = 0, 0
	}
	first, second := r.TempDir(), r.TempDir()
	said := r.recover(code, append([]string{"--bucket", name, "--target", first}, flags...)...)
	r.wantState(first, state, name)
	rescued := r.rescue(pythonCode, append([]string{"extract-bucket", name, second}, flags...)...)
	r.wantState(second, state, name)
	return []string{said, rescued}
}

func (r bucketRuins) wantState(target, state, name string) {
	r.Helper()
	got, want := r.filesIn(target), r.filesIn(filepath.Join(r.dir, "states", state, name))
	if !maps.EqualFunc(got, want, bytes.Equal) {
		r.Errorf("bucket %s has %q; want the content of %q", name, slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
	}
}

// filesIn leaves out a restore's report.
func (r bucketRuins) filesIn(dir string) map[string][]byte {
	files := map[string][]byte{}
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() && !strings.HasPrefix(e.Name(), ".holdfast") {
			files[path[len(dir):]] = contentOf(r.T, path)
		}
		return err
	})
	if !os.IsNotExist(err) {
		must(r, err)
	}
	return files
}

// openLog returns a disk's row of the log that no commit has closed.
func (r bucketRuins) openLog(disk int) (path string, size int) {
	r.Helper()
	for _, file := range matching(r.T, r.disks[disk]+"/logs/*/*/*") {
		if stubs, _ := filepath.Glob(file + "_*"); len(stubs) == 0 && len(contentOf(r.T, file)) > 0 {
			return file, len(contentOf(r.T, file))
		}
	}
	r.Fatal("no open log")
	return "", 0
}

// With HOLDFAST_WRITE_VECTORS=1 it also writes the fixture, if that is missing.
func TestBucketsComeBackFromDisks(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	r := bucketRuins{T: t, dir: t.TempDir()}
	tellBucketStory(t, r.dir)
	if _, err := os.Stat(bucketFixture); err != nil && os.Getenv("HOLDFAST_WRITE_VECTORS") != "" {
		tar := exec.CommandContext(t.Context(), "tar", "-I", "zstd -19 --long", "-cf", bucketFixture, "--exclude=cache", "--exclude=reserve", "--exclude=*.log", "-C", r.dir, ".")
		if out, err := tar.CombinedOutput(); err != nil {
			t.Fatalf("tar: %v: %s", err, out)
		}
	}
	r.on(2, 3, 4).wantFromBoth(true, "last", "shop")
}

// One disk has its log behind a gap. The other has crashed while its log became a shard.
func TestLogsWithGapsOnDisks(t *testing.T) {
	r := unpackBuckets(t, 1, 3)
	other := bytes.Repeat([]byte{0xff}, 280)
	open, _ := r.openLog(0)
	must(t, os.WriteFile(open+"_at_280", slices.Concat(other, contentOf(t, open)), 0o600))
	ended, size := r.openLog(1)
	must(t, os.WriteFile(ended+"_at_280_"+strconv.Itoa(size), slices.Concat(other, contentOf(t, ended), other), 0o600))
	removeAll(t, open, ended)
	r.wantFromBoth(true, "last", "shop")
}

func TestStoredBucketsOnHalfOfTheDisks(t *testing.T) {
	r := unpackBuckets(t, 2, 4)
	r.wantFromBoth(true, "last", "shop")
	r.wantFromBoth(true, "first", "docs", r.at("first")...)
	r.wantFromBoth(true, "second", "shop", r.at("second")...)
	r.wantFromBoth(true, "third", "docs", r.at("third")...)
	wantText(t, r.recover(0, "--list"), "1 snapshot, and buckets", "bucket docs: 0 objects", "bucket shop: 17 objects")
	wantText(t, r.rescue(0, "buckets"), "docs  0 objects", "shop  17 objects")
	wantText(t, r.recover(1, "--bucket", "none", "--target", t.TempDir()), "bucket none was not found")
	wantText(t, r.recover(0, "--target", t.TempDir()), "restored 1 file", "--bucket NAME")
	wantText(t, r.rescue(0, "extract", "all", t.TempDir()), "the vault has buckets")

	// The disks are copied one at a time.
	copies, target := t.TempDir(), t.TempDir()
	r.on(1).recover(22, "missing", "--bucket", "shop", "--copy-to", copies)
	r.on(3).recover(0, "--bucket", "shop", "--copy-to", copies, "--target", target)
	r.wantState(target, "last", "shop")
}

func TestStoredBucketsWithoutEntriesAndWithFlippedBits(t *testing.T) {
	r := unpackBuckets(t, 1, 2, 3)
	log, size := r.openLog(0)
	flipBitAt(t, log, size-10)
	flipBitAt(t, r.disks[1]+"/shards/*/*/*/*", 700)
	for _, disk := range r.disks {
		removeAll(t, disk+"/ledger/member.db", disk+"/ledger/*/entry/*")
	}
	r.wantFromBoth(true, "last", "shop")
}

func TestStoredBucketsSayThatTheLastWriteIsMissing(t *testing.T) {
	r := unpackBuckets(t, 1, 2)
	log, size := r.openLog(0)
	must(t, os.Truncate(log, int64(size-1)))
	for _, said := range r.wantFromBoth(false, "third", "shop") {
		wantText(t, said, "the last writes may be missing")
	}
}

func TestStoredBucketsNameMissingObjects(t *testing.T) {
	r := unpackBuckets(t, 1, 2)
	// The first log is the largest. The object "chunks" is in its middle, and a run at its end.
	shards := matching(t, r.disks[0]+"/shards/*/*/*/*")
	shard := slices.MaxFunc(shards, func(a, b string) int { return len(contentOf(t, a)) - len(contentOf(t, b)) })
	damaged := contentOf(t, shard)
	clear(damaged[20_000:28_000])
	must(t, os.WriteFile(shard, damaged, 0o600))
	first, second := t.TempDir(), t.TempDir()
	wantText(t, r.recover(22, "--bucket", "shop", "--target", first), "/chunks", "would help")
	wantText(t, r.recover(22, "missing", "--bucket", "shop"), "chunks: lacks")
	wantText(t, r.rescue(1, "extract-bucket", "shop", second), "/chunks: not restored")
	for _, target := range []string{first, second} {
		wantFile(t, target+"/last", contentOf(t, r.dir+"/states/last/shop/last"))
		if _, err := os.Stat(target + "/chunks"); err == nil {
			t.Error("an incomplete object has its name")
		}
	}
}

func TestStoredBucketsAreServedAgain(t *testing.T) {
	r := unpackBuckets(t)
	then, err := time.Parse(time.RFC3339, r.at("last")[1])
	must(t, err)
	began := time.Now()
	now := func() time.Time { return then.Add(time.Minute + time.Since(began)) }
	net, err := testnet.Reopen(t.Context(), testnet.Config{Dir: r.dir + "/net", Clock: func(string) func() time.Time { return now }})
	must(t, err)
	defer func() { must(t, net.Down(context.Background())) }()
	store, err := bucketvault.OpenStore(t.Context(), bucketvault.Config{
		Home: local.Home{Dir: r.dir + "/gateway/home", Cache: t.TempDir()}, Name: "shop", Writes: true,
		Options: local.Options{Now: now, Wait: time.Minute, Bootstrap: net.Bootstrap()},
	}, tablestore.Config{})
	must(t, err)
	defer func() { _ = store.Close(context.Background()) }() // a last commit may fail under load
	wait(t, "the restart", func() bool { return store.State().Writable })
	for _, key := range []string{"parts", "chunks", "last"} {
		o, err := bucket.Get(t.Context(), store, "shop", key)
		must(t, err)
		var got bytes.Buffer
		must(t, bucket.Read(t.Context(), store, o, 0, o.Size, &got))
		wantFile(t, r.dir+"/states/last/shop/"+key, got.Bytes())
	}
}
