//go:build slow

package bucketvault_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/erasure"
	"holdfast/node"
	"holdfast/node/policy"
	"holdfast/store/logs"
	"holdfast/store/storetest"
)

// One log is closed and covered. The gateway then dies with another one open, and a holder drains.
func TestLogsOnRealNodes(t *testing.T) {
	m, ctx := newWorld(t, 4, nil), t.Context()
	g := m.gateway(true)
	for _, member := range g.Charter().Members {
		if zone := g.Zone(tablestore.Seat{Node: member.Node}); zone == "" || zone != member.Zone {
			t.Errorf("the seat of %s is in zone %q, want %q", member.Name, zone, member.Zone)
		}
	}
	sealed := make([]byte, 100_000)
	rand.Read(sealed)
	segment := must(storetest.SegmentOf(erasure.Code{K: 2, N: 4}, sealed))(t)
	const size = 50_000 - 32 // of a row without its suffix
	name := func(number uint64, row int) logs.Name {
		return logs.Name{Lane: g.Device(), Epoch: 1, Number: number, Row: row}
	}
	files := func(seat tablestore.Seat) []logs.File {
		l, _ := g.Logs(seat.Node).List(ctx, logs.Query{From: name(1, 0)})
		return l.Files
	}
	d := tablestore.Draft{Nonce: [16]byte{1}, Manifest: []byte("manifest"), Closed: []tablestore.Closed{{Descriptor: segment.Descriptor}}}
	for i, seat := range g.seats {
		h, row := g.Logs(seat.Node), segment.Rows[i]
		check(t, h.Append(ctx, name(1, i), 0, row[:size]))
		check(t, h.Append(ctx, name(2, i), 0, row[:100]))
		check(t, h.Close(ctx, name(1, i), logs.Closing{Nonce: d.Nonce, Descriptor: segment.Descriptor, Index: i, Size: size, Suffix: row[size:]}))
		d.Closed[0].Nodes = append(d.Closed[0].Nodes, seat.Node)
	}
	g.offer(d)
	leaving, dir := g.seats[0], m.net.NodeDir(m.nameOf(g.seats[0]))
	eventually(t, "the node to cover the log by itself", func() bool {
		s, err := node.Ask(ctx, dir)
		return err == nil && s.Logs == node.LogStatus{Files: 1, Bytes: 100}
	})
	if got := must(g.Logs(leaving.Node).Read(ctx, name(1, 0), 0, size))(t); !bytes.Equal(got, segment.Rows[0][:size]) {
		t.Error("the covered log has other bytes")
	}

	check(t, policy.Drain(dir, m.now().Add(-30*24*time.Hour))) // it has waited for the gateway long enough
	for _, seat := range g.seats[1:] {
		var copied logs.Name
		eventually(t, "a copy at a member", func() bool {
			all := files(seat)
			if i := slices.IndexFunc(all, func(f logs.File) bool { return f.Copy != 0 }); i >= 0 {
				copied = all[i].Name
			}
			return copied.Valid()
		})
		if got := must(g.Logs(seat.Node).Read(ctx, copied, 0, 100))(t); copied.Number != 2 || !bytes.Equal(got, segment.Rows[0][:100]) {
			t.Errorf("copy %v has other bytes", copied)
		}
	}
	if err := g.Logs(leaving.Node).Append(ctx, name(2, 0), 100, []byte("more")); !errors.Is(err, logs.ErrLeaving) {
		t.Error("an append at a draining node:", err)
	}
	eventually(t, "the drain to owe no log", func() bool {
		s, err := node.Ask(ctx, dir)
		return err == nil && s.Drain != nil && len(s.Drain.Vaults) == 1 && s.Drain.Vaults[0].Logs == 0
	})
}
