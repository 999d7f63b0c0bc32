//go:build slow

package backuprun

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/local"
)

// BenchmarkAppend makes an entry of a small commit final, when its segments are stored
// and its receipts collected: two round trips to eight members in this process, on one
// disk, with their two flushes.
func BenchmarkAppend(b *testing.B) {
	n, err := testnet.InProcess(b.Context(), testnet.Config{Dir: b.TempDir(), Nodes: 8})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := n.Down(context.Background()); err != nil {
			b.Error(err)
		}
	})
	home := local.Home{Dir: filepath.Join(b.TempDir(), "home"), Cache: b.TempDir()}
	_, _, err = vault.Create(b.Context(), home, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap(), Rights: ledger.Full, Device: "x", KeepKit: func(local.Kit) error { return nil },
	})
	if err != nil {
		b.Fatal(err)
	}
	s, err := vault.Open(b.Context(), home, "shop", local.Options{})
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	if _, err := s.Begin(b.Context()); err != nil {
		b.Fatal(err)
	}
	var took []time.Duration
	for b.Loop() {
		b.StopTimer()
		c, p := prepareSmall(b, s)
		b.StartTimer()
		begin := time.Now()
		final, err := s.Replica.Append(b.Context(), s.Replica.Profile.Device, p.own.Entry, p.own.Body)
		if err != nil || !final.OnAll() {
			b.Fatalf("%d acks, %v", final.Acks, err)
		}
		took = append(took, time.Since(begin))
		b.StopTimer()
		if err := c.entries.takeOwn(final.Link, p.body, p.done); err != nil {
			b.Fatal(err)
		}
		c.close()
		b.StartTimer()
	}
	slices.Sort(took)
	b.ReportMetric(float64(took[len(took)/2].Microseconds())/1000, "median-ms")
}

// prepareSmall brings a commit of a few bytes to where its entry is signed.
func prepareSmall(b *testing.B, s *vault.Session) (*commit, prepared) {
	b.Helper()
	c, _, err := sessionOf(s).newCommit(b.Context(), Backup{Name: "f", Stream: strings.NewReader(time.Now().String()), Program: "benchmark"})
	if err != nil {
		b.Fatal(err)
	}
	snap, _, err := c.reader.archive(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	introduced, err := c.writer.Flush(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	p, err := c.entries.prepare(b.Context(), c.entries.open, c.writer, snap, introduced+1)
	if err != nil {
		b.Fatal(err)
	}
	return c, p
}
