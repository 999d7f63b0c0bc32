//go:build slow

package offline

import (
	"encoding/binary"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/disk"
)

var shardFiles = flag.Int("shard-files", 100_000, "how many BenchmarkSurvey makes")

// BenchmarkSurvey opens a vault with many shard files on four volumes, first with entries that name them,
// then without. Those entries have no certificates, which is the slowest case.
// MB-from-system is all that the Go runtime has ever taken in this process.
func BenchmarkSurvey(b *testing.B) {
	w := newWreck(b)
	entries := w.inflate(*shardFiles/4, 1000)
	survey := func(b *testing.B) {
		debug.FreeOSMemory()
		for b.Loop() {
			v := w.open(1, 2, 3, 4)
			if v.Findings.ShardFiles < *shardFiles {
				b.Fatalf("%+v", v.Findings)
			}
			v.Close()
		}
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		b.ReportMetric(float64(m.Sys)/1e6, "MB-from-system")
		b.ReportMetric(float64(w.cfg.Disks.BytesRead())/1e6, "MB-read")
	}
	b.Run("ledger", survey)
	for _, e := range entries {
		w.remove("ledger/*/entry/" + e.Hex())
	}
	b.Run("no-ledger", survey)
}

// A survey meets the segments of all entries in a random order. It must not read an entry again for each of them.
func TestDescriptorsCostNoRead(t *testing.T) {
	t.Parallel()
	w := newWreck(t)
	w.inflate(80, 2)
	v := w.open(1, 2)
	before, described := w.cfg.Disks.BytesRead(), 0
	for segment := range v.shelf.Survey(t.Context()) {
		if v.descriptor(segment) != nil {
			described++
		}
	}
	if read := w.cfg.Disks.BytesRead() - before; described < 80 || read > 0 {
		t.Errorf("%d descriptors have cost %d bytes", described, read)
	}
}

// inflate adds segments of code 2/4 with so many to an entry. Their files are links to a few that hold noise.
func (w *wreck) inflate(segments, each int) (entries []ident.CID) {
	v, key := w.open(1, 2), w.deviceKey()
	last := w.named(v, newest)
	after, sealed := last.Link.Entry, w.later(v, last, key, last.Info.Root)
	after.Charter = v.charters.chain.Current().CID()
	for from := 0; from < segments; from += each {
		noise := filepath.Join(w.dir, fmt.Sprint("noise-", from))
		w.put(noise, sealed)
		var some []erasure.Descriptor
		for i := from; i < min(from+each, segments); i++ {
			row := ident.SumRaw(binary.AppendUvarint(nil, uint64(i)))
			d := erasure.Descriptor{V: 1, K: 2, N: 4, Size: 32 << 20, Shards: []ident.CID{row, row, row, row}}
			some = append(some, d)
			w.link(noise, d.CID())
		}
		e := w.enter(key, after, w.body(sealed, some...))
		after, entries = e, append(entries, e.CID())
	}
	return entries
}

func (w *wreck) link(file string, segment ident.CID) {
	for row := range 4 {
		path := disk.Raw(w.volume(row + 1)).Shard(store.Key{Vault: w.cfg.Vault, Segment: segment, Index: row})
		if os.Link(file, path) != nil {
			w.must(os.MkdirAll(filepath.Dir(path), 0o700))
			w.must(os.Link(file, path))
		}
	}
}
