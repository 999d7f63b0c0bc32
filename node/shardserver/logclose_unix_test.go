//go:build slow && unix

package shardserver_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"holdfast/ledger"
	"holdfast/node/nodetest"
	"holdfast/store/logs"
	"holdfast/store/storetest"
)

func TestLargeLogBecomesItsShardInPlace(t *testing.T) {
	t.Parallel()
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	g, data, code := b.Gateway("device", ledger.Full), bytes.Repeat([]byte("a record"), 1<<17), b.Vault.Charter.Coded()
	stat := func(pattern string) os.FileInfo {
		paths, _ := filepath.Glob(filepath.Join(b.Dir(), pattern))
		if len(paths) != 1 {
			t.Fatalf("%s matches %q", pattern, paths)
		}
		info, err := os.Stat(paths[0])
		must(t, err)
		return info
	}
	must(t, g.Append(ctx, g.Log(1), 0, data))
	log := stat("logs/*/*/1.1.0_at_*")
	rows := map[*storetest.Segment][]byte{}
	for _, suffix := range []string{"first", "second"} {
		row := append(bytes.Clone(data), suffix...)
		segment, err := storetest.SegmentOf(code, bytes.Repeat(row, code.K))
		must(t, err)
		must(t, g.Close(ctx, g.Log(1), logs.Closing{Nonce: nodetest.Nonce, Descriptor: segment.Descriptor, Size: int64(len(data)), Suffix: []byte(suffix)}))
		if inPlace := os.SameFile(log, stat("shards/*/*/*/"+segment.CID.Hex()+".0")); inPlace != (suffix == "first") {
			t.Errorf("the %s shard is the log's file: %v", suffix, inPlace)
		}
		rows[&segment] = row
	}
	for segment, want := range rows {
		b.CoverLogs(segment.CID)
		shard, err := b.Stores().Shelf.Open(ctx, segment.Key(b.Vault.ID(), 0))
		must(t, err)
		var got bytes.Buffer
		if _, err := shard.WriteTo(&got); err != nil || !bytes.Equal(got.Bytes(), want) {
			t.Errorf("a shard has other bytes: %v", err)
		}
		must(t, shard.Close())
	}
}
