//go:build unix

package vault_test

import (
	"bufio"
	"context"
	"flag"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/zeebo/blake3"

	"holdfast/vault/disks"
	"holdfast/vault/offline"
	"holdfast/vault/snapshot"
)

var offlineMiB = flag.Int("offline-mib", 1024, "how much BenchmarkOffline recovers")

// BenchmarkOffline recovers random data of code 2/4 from two disks. Beside it, it measures how fast the same
// shard files are read, and the floor: reading, hashing each row, decrypting, hashing each chunk and writing,
// with nothing else. Figures are MB/s, and CPU seconds for 10^9 bytes.
func BenchmarkOffline(b *testing.B) {
	n, source, size := newNetwork(b, 4, 4), b.TempDir(), int64(*offlineMiB)<<20
	f, err := os.Create(filepath.Join(source, "noise"))
	mustDo(b, err)
	_, err = io.CopyN(f, rand.NewChaCha8([32]byte{}), size)
	mustDo(b, err, f.Close())
	m := createVault(b, n)
	m.backup(source)
	mustDo(b, n.Down(context.Background()), os.Remove(f.Name()))
	from := []string{n.NodeDir("node-1"), n.NodeDir("node-2")}
	measure := func(name string, f func(target string)) {
		target := b.TempDir()
		began, cpu := time.Now(), cpuUsed()
		f(target)
		b.ReportMetric(float64(size)/1e6/time.Since(began).Seconds(), name+"-MB/s")
		b.ReportMetric((cpuUsed()-cpu).Seconds()*1e9/float64(size), name+"-CPU-s/GB")
		mustDo(b, os.RemoveAll(target))
	}
	for b.Loop() {
		measure("read", func(string) { eachShard(b, from, func([]byte) {}) })
		measure("floor", func(target string) { offlineFloor(b, from, target) })
		measure("recover", func(target string) { recoverOffline(b, m, from, target) })
	}
}

func mustDo(b *testing.B, errs ...error) {
	b.Helper()
	for _, err := range errs {
		if err != nil {
			b.Fatal(err)
		}
	}
}

func cpuUsed() time.Duration {
	var u syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func eachShard(b *testing.B, nodes []string, use func([]byte)) {
	buf := make([]byte, 1<<20)
	for _, node := range nodes {
		paths, _ := filepath.Glob(filepath.Join(node, "volume", "shards", "*", "*", "*", "*"))
		for _, path := range paths {
			f, err := os.Open(path)
			mustDo(b, err)
			for n, _ := f.Read(buf); n > 0; n, _ = f.Read(buf) {
				use(buf[:n])
			}
			f.Close()
		}
	}
}

// offlineFloor encrypts where a recovery decrypts, which costs the same.
func offlineFloor(b *testing.B, nodes []string, target string) {
	out, err := os.Create(filepath.Join(target, "out"))
	mustDo(b, err)
	id, err := age.GenerateX25519Identity()
	mustDo(b, err)
	buffered := bufio.NewWriterSize(out, 1<<20)
	sealed, err := age.Encrypt(buffered, id.Recipient())
	mustDo(b, err)
	eachShard(b, nodes, func(p []byte) {
		blake3.Sum256(p)
		blake3.Sum256(p)
		_, err := sealed.Write(p)
		mustDo(b, err)
	})
	mustDo(b, sealed.Close(), buffered.Flush(), out.Sync(), out.Close())
}

func recoverOffline(b *testing.B, m *merchant, from []string, target string) {
	set, err := disks.Find(b.Context(), disks.Config{From: from, Warn: b.Logf})
	mustDo(b, err)
	v, err := offline.Open(b.Context(), offline.Config{Disks: set, Entropy: m.kit.Entropy, Scratch: b.TempDir()})
	mustDo(b, err)
	defer v.Close()
	src := v.Read(nil)
	defer src.Close()
	r := snapshot.Restorer{Source: src, Options: snapshot.RestoreOptions{Target: target, Sync: true}}
	sum, err := r.Restore(b.Context(), v.Snapshots[len(v.Snapshots)-1].Info.Root, "/")
	if err != nil || sum.Files != 1 || sum.Failed > 0 {
		b.Fatal(err, sum)
	}
}
