//go:build slow && unix

package vault_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/chacha20poly1305"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/system/directio"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/recovery/disks"
	"holdfast/recovery/offline"
	"holdfast/seal"
	"holdfast/snapshot/restorer"
	"holdfast/store/disk"
	"holdfast/vault/clienttest"
)

var offlineMiB = flag.Int("offline-mib", 1024, "how much BenchmarkOffline recovers")

// BenchmarkOffline recovers random data of code 2/4 from two disks. Beside it, it measures how fast the same
// shard files are read, and the floor, which is what no reader can avoid, on all cores: reading and verifying k rows,
// decoding absent data rows, decrypting, expanding, checking each chunk's ID, and writing. Figures are
// MB/s, and CPU seconds for 10^9 bytes.
func BenchmarkOffline(b *testing.B) {
	n, source, size := clienttest.NewNetwork(b, 4, 4), b.TempDir(), int64(*offlineMiB)<<20
	f, err := os.Create(filepath.Join(source, "noise"))
	mustDo(b, err)
	_, err = io.CopyN(f, rand.NewChaCha8([32]byte{}), size)
	mustDo(b, err, f.Close())
	m := clienttest.CreateVault(b, n)
	m.Backup(source)
	mustDo(b, n.Down(context.Background()), os.Remove(f.Name()))
	from := []string{n.NodeDir("node-1"), n.NodeDir("node-2")}
	measure := func(name string, f func(target string)) {
		target := b.TempDir()
		debug.FreeOSMemory() // so that none profits from the memory of the one before
		began, cpu := time.Now(), cpuUsed()
		f(target)
		b.ReportMetric(float64(size)/1e6/time.Since(began).Seconds(), name+"-MB/s")
		b.ReportMetric((cpuUsed()-cpu).Seconds()*1e9/float64(size), name+"-CPU-s/GB")
		mustDo(b, os.RemoveAll(target))
	}
	least := newFloor(b, m, from)
	readShards(b, from) // so that all find the same in the page cache
	for b.Loop() {
		measure("read", func(string) { readShards(b, from) })
		measure("floor", func(target string) {
			if n := least.run(b, target); n != size {
				b.Fatalf("the floor wrote %d bytes of %d", n, size)
			}
		})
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

func shardFiles(nodes []string) (all []string) {
	for _, node := range nodes {
		paths, _ := filepath.Glob(filepath.Join(node, "volume", "shards", "*", "*", "*", "*"))
		all = append(all, paths...)
	}
	return all
}

func readShards(b *testing.B, nodes []string) {
	buf := make([]byte, 1<<20)
	for _, path := range shardFiles(nodes) {
		f, err := os.Open(path)
		mustDo(b, err)
		for err == nil {
			_, err = f.Read(buf)
		}
		f.Close()
	}
}

// floor is what a reader has at hand once it has surveyed the disks and derived the keys.
type floor struct {
	keys     seal.Keys
	identity seal.Identity
	coder    *erasure.Coder
	segments []floorSegment
}

type floorSegment struct {
	erasure.Descriptor
	start int64          // of the payloads
	files map[int]string // k, by row
}

func newFloor(b *testing.B, m *clienttest.Merchant, nodes []string) *floor {
	paths, _ := filepath.Glob(filepath.Join(nodes[0], "volume", "ledger", "*", "charter", "1"))
	p, err := os.ReadFile(paths[0])
	var signed ident.Signed
	mustDo(b, err, wire.Decode(p, &signed))
	charter, err := ledger.VerifyFirstCharter(signed)
	mustDo(b, err)
	f := &floor{keys: m.Kit.Entropy.Keys(charter.Salt[:])}
	f.identity, err = m.Kit.Entropy.Identity(charter.Salt[:], 1)
	mustDo(b, err)
	f.coder, err = erasure.NewCoder(charter.Coded())
	mustDo(b, err)
	found := map[ident.CID]floorSegment{}
	for _, path := range shardFiles(nodes) {
		head := make([]byte, 1<<10)
		mustDo(b, readAt(path, head, 0))
		key, err := disk.ParseKey(head)
		mustDo(b, err)
		if found[key.Segment].files == nil {
			encoded, _ := disk.HeaderDescriptor(head) // the header is intact
			d, err := erasure.ParseDescriptor(encoded)
			mustDo(b, err)
			found[key.Segment] = floorSegment{d, disk.PayloadOffset(encoded), map[int]string{}}
		}
		found[key.Segment].files[key.Index] = path
	}
	f.segments = slices.Collect(maps.Values(found))
	return f
}

func readAt(path string, p []byte, off int64) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = f.ReadAt(p, off)
	return err
}

// run gives each core whole segments and a file of its own, so that none waits for another. It returns the bytes written.
func (f *floor) run(b *testing.B, target string) int64 {
	var next, written atomic.Int64
	var group sync.WaitGroup
	errs := make([]error, runtime.GOMAXPROCS(0))
	for i := range errs {
		group.Go(func() {
			file, err := os.Create(filepath.Join(target, fmt.Sprint(i)))
			if errs[i] = err; err != nil {
				return
			}
			w := floorWorker{floor: f, out: &directio.File{File: file}, plain: directio.Buffer(32 << 20)}
			for n := int(next.Add(1)); n <= len(f.segments) && err == nil; n = int(next.Add(1)) {
				err = w.segment(f.segments[n-1])
			}
			errs[i] = errors.Join(err, file.Sync(), file.Close())
			written.Add(w.written)
		})
	}
	group.Wait()
	mustDo(b, errs...)
	return written.Load()
}

// floorWorker reuses its memory, and writes past the page cache as a restore does.
type floorWorker struct {
	*floor
	out                   *directio.File
	sealed, parity, plain []byte
	written               int64
}

// rebuild reads and verifies k rows, and decodes the data rows that are not among them.
func (w *floorWorker) rebuild(s floorSegment) ([]byte, error) {
	k, size := int(s.K), int(s.RowSize())
	w.sealed, w.parity = slices.Grow(w.sealed, k*size), slices.Grow(w.parity, k*size)
	rows, absent := make([][]byte, s.N), []int{}
	for i := range k {
		if rows[i] = w.sealed[i*size : i*size : (i+1)*size]; s.files[i] == "" {
			absent = append(absent, i)
		}
	}
	spare := w.parity[:k*size]
	for i, path := range s.files {
		if i >= k {
			rows[i], spare = spare, spare[size:]
		}
		rows[i] = rows[i][:size]
		if err := readAt(path, rows[i], s.start); err != nil || ident.SumRaw(rows[i]) != s.Shards[i] {
			return nil, fmt.Errorf("%s is damaged: %v", path, err)
		}
	}
	return w.sealed[:s.Size], w.coder.Rebuild(rows, absent)
}

func (w *floorWorker) segment(s floorSegment) error {
	sealed, err := w.rebuild(s)
	if err != nil {
		return err
	}
	if _, _, _, err := seal.ParseTrailer(sealed[len(sealed)-32:], int64(len(sealed))); err == nil {
		return nil // metadata
	}
	section, err := seal.OpenSection(bytes.NewReader(sealed), int64(len(sealed)), w.identity)
	if err != nil {
		return err
	}
	rows, err := section.Directory()
	if err = cmp.Or(err, w.decrypt(section, sealed)); err != nil {
		return err
	}
	end := 0
	for _, r := range rows {
		end = int(r.Offset + r.Stored)
		p := w.plain[r.Offset:end]
		if r.Coding != seal.Plain { // not with random data, so the stored bytes are what is written
			p, err = seal.Expand(nil, p, r.Coding, int(r.Plain))
		}
		if err = cmp.Or(err, w.keys.Check(r.Kind, r.ID, p)); err != nil {
			return err
		}
		w.written += int64(len(p))
	}
	_, err = w.out.Write(w.plain[:(end+directio.BlockSize-1)/directio.BlockSize*directio.BlockSize])
	return err
}

// decrypt is age's STREAM without the two copies that its library makes.
func (w *floorWorker) decrypt(section *seal.Section, sealed []byte) error {
	fileKey, payload := section.FileKey(), sealed[section.HeaderLen():]
	key, err := hkdf.Key(sha256.New, fileKey[:], payload[:16], "payload", chacha20poly1305.KeySize)
	if err != nil {
		return err
	}
	aead, err := chacha20poly1305.New(key)
	nonce, plain := make([]byte, chacha20poly1305.NonceSize), w.plain[:0]
	for i, rest := uint64(0), payload[16:]; len(rest) > 0 && err == nil; i++ {
		piece := rest[:min(len(rest), 64<<10+chacha20poly1305.Overhead)]
		binary.BigEndian.PutUint64(nonce[3:], i)
		if rest = rest[len(piece):]; len(rest) == 0 {
			nonce[11] = 1
		}
		plain, err = aead.Open(plain, nonce, piece, nil)
	}
	return err
}

func recoverOffline(b *testing.B, m *clienttest.Merchant, from []string, target string) {
	set, err := disks.Find(b.Context(), disks.Config{From: from, Warn: b.Logf})
	mustDo(b, err)
	v, err := offline.Open(b.Context(), offline.Config{Disks: set, Entropy: m.Kit.Entropy, Scratch: b.TempDir()})
	mustDo(b, err)
	defer v.Close()
	src := v.Read(nil)
	defer src.Close()
	r := restorer.Restorer{Source: src, Options: restorer.Options{Target: target, Sync: true}}
	sum, err := r.Restore(b.Context(), v.Snapshots[len(v.Snapshots)-1].Info.Root, "/")
	if err != nil || sum.Files != 1 || sum.Failed > 0 {
		b.Fatal(err, sum)
	}
}
