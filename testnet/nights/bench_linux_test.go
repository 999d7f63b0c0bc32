//go:build slow

package nights

import (
	"flag"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/testnet/line"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
)

var (
	tillSize   = flag.Int("till-mb", 50, "about how large the database of BenchmarkNights is, or its dump")
	tillNights = flag.Int("till-nights", 30, "how many nights follow the first backup")
	tillRivals = flag.String("till-rivals", "small,whole,restic", "holdfast with small chunks, holdfast without, and restic")
	tillAll    = flag.Bool("till-all", true, "restore each night that has small chunks, and then thin the vaults out; or else restore only the last")
)

// BenchmarkNights plays a shop's nights in real databases. It reports the megabytes on the client's line, and the round
// trips of restores. The mean of the nights leaves out the first, in which small chunks begin.
func BenchmarkNights(b *testing.B) {
	for _, kind := range []struct {
		name  string
		start func(testing.TB) *database
	}{
		{"sqlite", startSQLite}, {"mariadb", startMariaDB},
		{"postgresql", func(b testing.TB) *database { return startPostgreSQL(b) }},
		{"pg-archive", func(b testing.TB) *database { return startPostgreSQL(b, "--format=custom", "--compress=0") }},
	} {
		b.Run(kind.name, func(b *testing.B) {
			t := &till{b: b, line: line.New(), rivals: map[string]rival{}, sent: map[string][]int64{}}
			b.Cleanup(t.line.Close)
			t.startRivals()
			t.play(kind.start(b))
		})
	}
}

// till is one run of the benchmark.
type till struct {
	b      *testing.B
	line   *line.Line
	rivals map[string]rival
	sent   map[string][]int64 // by rival and night
	file   string
	hashes [][32]byte // by night
}

func (t *till) startRivals() {
	clock := &clienttest.Clock{}
	nodes := startNodes(t.b, t.line, clock)
	for name := range strings.SplitSeq(*tillRivals, ",") {
		switch name {
		case "restic":
			t.rivals[name] = startRestic(t.b, t.line)
		case "small":
			t.rivals[name] = newOurs(t.b, nodes, clock, backuprun.SmallChunksOn)
		default:
			t.rivals[name] = newOurs(t.b, nodes, clock, backuprun.SmallChunksOff)
		}
	}
}

func (t *till) report(name string, bytes int64) { t.b.ReportMetric(float64(bytes)/1e6, name+"-MB") }

func (t *till) play(d *database) {
	shop, dumps := &sales{random: rand.New(rand.NewPCG(1, 1))}, t.b.TempDir()
	d.execute(d.schema, func(w io.Writer) { shop.open(w, *tillSize*d.salesPerMB) })
	for night := range *tillNights + 1 {
		if night > 0 {
			d.execute(d.prelude, func(w io.Writer) { shop.sell(w, w, salesPerDay) })
		}
		t.file = d.export(dumps)
		t.hashes = append(t.hashes, hashOf(t.b, t.file))
		for name, r := range t.rivals {
			t.sent[name] = append(t.sent[name], r.backUp(t.file))
		}
	}
	info, err := os.Stat(t.file)
	check(t.b, err)
	t.report("file", info.Size())
	for _, name := range slices.Sorted(maps.Keys(t.rivals)) {
		t.reportNights(name)
		t.reportRestores(name)
	}
}

func (t *till) reportNights(name string) {
	usual, sum := t.sent[name][2:], int64(0)
	for _, sent := range usual {
		sum += sent
	}
	t.b.Logf("%s has sent %v", name, t.sent[name])
	t.report(name+"-night", sum/int64(len(usual)))
}

func (t *till) reportRestores(name string) {
	r, last := t.rivals[name], len(t.hashes)-1
	worst, most := last, t.restore(r, last)
	if name == "small" {
		t.report("fresh-restore", t.restore(r, 0))
	}
	for night := 1; name == "small" && *tillAll && night < last; night++ {
		if fetched := t.restore(r, night); fetched > most {
			worst, most = night, fetched
		}
	}
	t.report(name+"-restore", most)
	if peer, ok := r.(*restic); ok {
		peer.isFar = true
	}
	t.b.ReportMetric(float64(farAway(t.line, func() { t.restore(r, worst) })), name+"-round-trips")
	if own, ok := r.(*ours); ok && *tillAll {
		own.thin()
		t.report(name+"-compacted-at-50%", own.compact(0.5))
		t.report(name+"-compacted-at-20%", own.compact(0.2))
	}
}

func (t *till) restore(r rival, night int) (fetched int64) {
	target := t.b.TempDir()
	defer os.RemoveAll(target)
	fetched = r.restore(night, t.file, target)
	if hashOf(t.b, filepath.Join(target, filepath.Base(t.file))) != t.hashes[night] {
		t.b.Fatalf("night %d has come back with other bytes", night)
	}
	return fetched
}
