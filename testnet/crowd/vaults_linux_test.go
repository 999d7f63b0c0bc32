//go:build slow

package crowd

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast"
	"holdfast/testnet"
)

var (
	sizes      = flag.String("crowd-vaults", "20,1000", "the numbers of vaults that BenchmarkVaults compares")
	auditEvery = flag.Duration("crowd-audit-every", 4*time.Minute, "the time between two rounds of audits; a round must take less")
	keptIn     = flag.String("crowd-dir", "", "keep the vaults in this folder, and use those that are there")
)

// sampled is how many vaults of a town are restored, and asked for their concerns.
const sampled = 10

// towns run side by side, so that the same time passes for all and the machine has the same speed. The first
// has no vaults: what its nodes use is no vault's cost.
type towns []*town

// BenchmarkVaults takes four nodes with many vaults through a start, rounds of audits, a night of backups and
// the loss of a disk. It fails if a round leaves out a vault, if anything warns without cause, or if the shards
// do not come back. For each phase it reports a node's CPU time for one vault, and the nodes' peak memory.
func BenchmarkVaults(b *testing.B) {
	in := cmp.Or(*keptIn, b.TempDir())
	var counts []int
	var dirs []string
	for text := range strings.SplitSeq("0,"+*sizes, ",") {
		vaults := must(strconv.Atoi(text))
		counts, dirs = append(counts, vaults), append(dirs, copyTown(b, in, vaults))
	}
	all := make(towns, len(dirs))
	for i, dir := range slices.Backward(dirs) {
		all[i] = startTown(b, dir, counts[i], *auditEvery)
	}
	before := make([]usage, len(all))
	for _, phase := range []struct {
		name string
		run  func(*testing.B)
	}{{"start", all.round}, {"round", all.round}, {"night", all.night}} {
		began := time.Now()
		phase.run(b)
		before = all.report(b, phase.name, time.Since(began), before, all[0].net.Names())
	}
	for _, t := range all {
		t.wantNoWarning()
		b.ReportMetric(float64(t.late), fmt.Sprintf("late-statuses-with-%d", t.vaults))
	}
	all.wipe(b)
}

// report reports what the nodes have used since before, and returns what they have used in all.
func (all towns) report(b *testing.B, phase string, took time.Duration, before []usage, names []string) (now []usage) {
	for _, t := range all {
		now = append(now, usageOf(t.net, names))
	}
	for i, t := range all {
		cpu := now[i].cpu - before[i].cpu
		each := (cpu - (now[0].cpu - before[0].cpu)).Seconds() * 1000 / float64(max(t.vaults, 1))
		progress("%s, %d vaults, %v: a node takes %v of CPU, %.2f ms for a vault, and at most %d MB",
			phase, t.vaults, took.Round(time.Second), cpu, each, now[i].peak/1e6)
		if t.vaults > 0 {
			b.ReportMetric(each, fmt.Sprintf("%s-CPU-ms/vault-of-%d", phase, t.vaults))
		}
		b.ReportMetric(float64(now[i].peak)/1e6, fmt.Sprintf("peak-MB-with-%d", t.vaults))
	}
	return now
}

// watch looks at all towns until a condition holds.
func (all towns) watch(b *testing.B, what string, missing func() error) {
	until(b, what, func() error {
		for _, t := range all {
			t.look()
			if err := t.skipped(); err != nil {
				b.Fatal(err)
			}
		}
		return missing()
	})
}

// round waits until every member has audited each holder of each vault once more.
func (all towns) round(b *testing.B) {
	want := map[*town]int{}
	for _, t := range all[1:] {
		least, _ := t.rounds()
		want[t] = least + 1
	}
	all.watch(b, "audits", func() (err error) {
		for t, rounds := range want {
			if least, most := t.rounds(); least < rounds {
				err = errors.Join(err, fmt.Errorf("%d vaults were audited %d to %d times", t.vaults, least, most))
			}
		}
		return err
	})
}

// night backs up every vault once, while audits go on.
func (all towns) night(b *testing.B) {
	var done atomic.Bool
	failed := make(chan error, 1)
	go func() {
		defer done.Store(true)
		var err error
		for _, t := range all {
			err = errors.Join(err, t.eachShop("back up", 1, func(s shop) error { return s.backup(b.Context(), "second", backupSize) }))
		}
		failed <- err
	}()
	all.watch(b, "night", func() error {
		if !done.Load() {
			return errors.New("backups are running")
		}
		return nil
	})
	if err := <-failed; err != nil {
		b.Error(err)
	}
}

// wantNoWarning checks the nodes' logs, and what some owners are told.
func (t *town) wantNoWarning() {
	for _, name := range t.net.Names() {
		if lines := complaints(t.net, name); len(lines) > 0 {
			t.b.Errorf("%s of %d vaults has logged %d warnings, first: %s", name, t.vaults, len(lines), lines[0])
		}
	}
	err := t.eachShop("status", max(t.vaults/sampled, 1), func(s shop) error {
		all, err := s.concerns(t.b.Context())
		if i := slices.IndexFunc(all, func(c holdfast.Concern) bool { return c.Severity != "note" }); i >= 0 {
			return errors.New(all[i].Subject)
		}
		return err
	})
	if err != nil {
		t.b.Error(err)
	}
}

// wipe gives the last node of each town an empty disk, and waits until it has all its shards again. Then it stops
// two other nodes, so that a restore needs those shards. The CPU time is that of the three nodes that repair.
func (all towns) wipe(b *testing.B) {
	names := all[0].net.Names()
	others, wiped := names[:townNodes-1], names[townNodes-1]
	var before []usage
	began := time.Now()
	for _, t := range all {
		before = append(before, usageOf(t.net, others))
		must(t.net.Break(b.Context(), testnet.Wipe, wiped))
		check(t.heal(wiped))
	}
	until(b, "repair", func() (err error) {
		for _, t := range all {
			err = errors.Join(err, whole(b, t.net, names, townNodes))
		}
		return err
	})
	all.report(b, "repair", time.Since(began), before, others)
	for _, t := range all {
		for _, name := range others[:2] {
			must(t.net.Break(b.Context(), testnet.Kill, name))
		}
		if err := t.eachShop("restore", max(t.vaults/sampled, 1), func(s shop) error { return s.restore(b.Context()) }); err != nil {
			b.Error(err)
		}
	}
}
