//go:build slow

package shardserver_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/policy"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/logs"
)

func wantErr(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: %v; want %v", what, got, want)
	}
}

func listing(t *testing.T, h logs.Holder, lane ident.PublicKey) logs.Listing {
	t.Helper()
	l, err := h.List(t.Context(), logs.Query{From: logs.Name{Lane: lane}})
	must(t, err)
	return l
}

func wantLog(t *testing.T, h logs.Holder, n logs.Name, want []byte) {
	t.Helper()
	if got, err := h.Read(t.Context(), n, 0, int64(len(want))); err != nil || !bytes.Equal(got, want) {
		t.Errorf("log %v: %d bytes, %v", n, len(got), err)
	}
	_, err := h.Read(t.Context(), n, 1, int64(len(want)))
	wantErr(t, "a read beyond the end", err, logs.ErrNotFound)
}

func order(t *testing.T, b *nodetest.Bench, by ident.PrivateKey, device ident.PublicKey, generation uint64) ident.Signed {
	t.Helper()
	s, err := logs.SignOrder(by, logs.Order{Vault: b.Vault.ID(), Device: device, Generation: generation})
	must(t, err)
	return s
}

func drain(t *testing.T, b *nodetest.Bench) {
	dir := t.TempDir()
	b.Shelf.Policy = nodetest.PolicyIn(t, dir, nodeconfig.Config{}, b.Clock.Now)
	must(t, policy.Drain(dir, b.Clock.Now()))
	must(t, b.Shelf.Policy.Reload(t.Context()))
}

func TestLifeOfALog(t *testing.T) {
	t.Parallel()
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	g := b.Gateway("device", ledger.Full)
	n, data := g.Log(1), nodetest.Segment(t, 1_400_000, 1).Rows[0]
	must(t, g.Append(ctx, n, 0, data[:1000]))
	must(t, g.Append(ctx, n, 500, data[500:]))
	wantErr(t, "other bytes", g.Append(ctx, n, 0, data[1:9]), logs.ErrDiverged)
	wantErr(t, "a gap", g.Append(ctx, n, int64(len(data))+1, data[:1]), logs.ErrDiverged)
	wantLog(t, g, n, data)
	if used := b.Stores().Book.Used(b.Vault.ID(), g.Lane).Bytes; used != int64(len(data)) || b.State(nodeconfig.MainVolume).Used < used {
		t.Errorf("%d bytes are charged, and %d used", used, b.State(nodeconfig.MainVolume).Used)
	}

	c, segment := nodetest.Closing(t, data, "end")
	wrong := c
	wrong.Suffix = []byte("dne")
	wantErr(t, "another suffix", g.Close(ctx, n, wrong), logs.ErrDiverged)
	must(t, g.Close(ctx, n, c))
	wantErr(t, "after the close", g.Append(ctx, n, int64(len(data)), data[:1]), logs.ErrDiverged)
	c.Nonce = [16]byte{9} // the next attempt to commit
	must(t, g.Close(ctx, n, c))
	_, err := nodetest.Receipt(t, b, b.Session(), c.Nonce, nodetest.Ref(segment, 0))
	must(t, err)
	if l := listing(t, g, g.Lane); len(l.Files) != 1 || l.Files[0].Covered || l.Files[0].Size != int64(len(data)) {
		t.Errorf("before the commit: %+v", l)
	}

	b.CoverLogs(segment.CID)
	wantLog(t, g, n, data)
	must(t, g.Append(ctx, n, 7, data[7:300_000]))
	if l := listing(t, g, g.Lane); !l.Files[0].Covered || b.Stores().Book.Used(b.Vault.ID(), g.Lane).Bytes != int64(len(data))+3 {
		t.Errorf("after the commit: %+v", l)
	}

	// The first entry was replaced, so the stub is closed again.
	again, next := nodetest.Closing(t, data, "another end")
	must(t, g.Close(ctx, n, again))
	b.CoverLogs(next.CID)
	b.Erase(segment.Key(b.Vault.ID(), 0))
	must(t, b.Volume.Tidy(ctx))
	wantLog(t, g, n, data)

	key := next.Key(b.Vault.ID(), 0)
	must(t, b.Stores().Shelf.Discard(ctx, key, store.Reason{Release: segment.CID}))
	must(t, b.Stores().Book.Forget(key)) // as in a book that was replaced
	must(t, b.Volume.Tidy(ctx))
	must(t, b.Stores().Shelf.Recall(ctx, key))
	wantLog(t, g, n, data)
	b.Erase(key)
	must(t, b.Volume.Tidy(ctx))
	if l := listing(t, g, g.Lane); len(l.Files) != 0 {
		t.Errorf("after the release: %+v", l)
	}
}

// A log is covered only by a shard that begins with all of it.
func TestWhichShardsCoverALog(t *testing.T) {
	t.Parallel()
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	g := b.Gateway("device", ledger.Full)
	for i, c := range []struct {
		name, log, row string
		size           int
		put, covered   bool
	}{
		{"closed short", "0123456789", "01234 and more", 5, false, false},
		{"closed short, onto a shorter shard", "0123456789", "01234.", 5, false, false},
		{"closed short, with the rest as the suffix", "0123456789", "0123456789.", 5, false, true},
		{"a part of a row that was put", "abc", "abcdef.", 6, true, true},
		{"other bytes than a row that was put", "abX", "abcdefg.", 3, true, false},
	} {
		n := g.Log(uint64(i + 1))
		must(t, g.Append(ctx, n, 0, []byte(c.log)))
		closing, segment := nodetest.Closing(t, []byte(c.row[:c.size]), c.row[c.size:])
		if c.put {
			must(t, g.Put(ctx, nodetest.Nonce, 0, segment.Descriptor, segment.Rows[0]))
		}
		must(t, g.Close(ctx, n, closing))
		b.CoverLogs(segment.CID)
		if f := listing(t, g, g.Lane).Files[i]; f.Covered != c.covered || !b.Has(segment.Key(b.Vault.ID(), 0)) {
			t.Errorf("%s: %+v", c.name, f)
		}
		wantLog(t, g, n, []byte(c.log))
	}
	long, _ := nodetest.Closing(t, []byte("0123456789+"), ".")
	wantErr(t, "more than the log has", g.Close(ctx, g.Log(1), long), logs.ErrNotFound)
}

func TestWhoMayUseLogs(t *testing.T) {
	t.Parallel()
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	g := b.Gateway("writer", ledger.Gateway)
	n, data := g.Log(1), []byte("record")
	must(t, g.Append(ctx, n, 0, data))
	c, _ := nodetest.Closing(t, data, ".")
	member := b.Vault.Members[1].Node.Public()
	for name, who := range map[string]struct {
		nodetest.Gateway
		reads, writes bool
	}{
		"append": {b.Gateway("append", ledger.Append), false, false},
		"read":   {b.Gateway("read", ledger.Read), true, false},
		"full":   {b.Gateway("full", ledger.Full), true, true},
		"member": {nodetest.Gateway{Holder: b.Dial(member).Logs(b.Keys.Cert.Node, b.Vault.ID(), shardrpc.Credential{Charter: b.Vault.Signed}), Lane: member}, false, false},
	} {
		unless := func(allowed bool) error { return map[bool]error{false: shardrpc.ErrForbidden}[allowed] }
		_, err := who.Read(ctx, n, 0, 1)
		wantErr(t, name+" reads", err, unless(who.reads))
		_, err = who.List(ctx, logs.Query{From: n, Writer: true})
		wantErr(t, name+" lists", err, unless(who.reads || name == "member"))
		wantErr(t, name+" appends in its lane", who.Append(ctx, who.Log(1), 0, data), unless(who.writes))
		wantErr(t, name+" fences its lane", who.Fence(ctx, who.Lane, 1, ident.Signed{}), unless(who.writes))
		wantErr(t, name+" appends in another", who.Append(ctx, n, 6, data), shardrpc.ErrForbidden)
		wantErr(t, name+" fences another", who.Fence(ctx, g.Lane, 1, ident.Signed{}), shardrpc.ErrForbidden)
		wantErr(t, name+" closes another's", who.Close(ctx, n, c), shardrpc.ErrForbidden)
	}
	must(t, g.Append(ctx, n, 6, data))

	_, err := b.Ledgers.Accept(ctx, b.Vault.Signed)
	must(t, err)
	owner := b.Vault.OwnerLane()
	b.Certify(owner, owner.Enrol(b.Vault.Grant(ledgertest.Key("full"), ledger.Full)))
	full := b.Gateway("full", ledger.Full)
	must(t, full.Append(ctx, logs.Name{Lane: full.Lane, Epoch: 2, Number: 2}, 0, data))
	b.Certify(owner, owner.Revoke(full.Lane))
	wantErr(t, "a revoked device, on an open stream", full.Append(ctx, logs.Name{Lane: full.Lane, Epoch: 2, Number: 2}, 6, data), shardrpc.ErrRevoked)
}

func TestDirectAppendsNeedTheSameRights(t *testing.T) {
	t.Parallel()
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	g, data := b.DirectGateway("writer", ledger.Gateway), []byte("record")
	must(t, g.Append(ctx, g.Log(1), 0, data))
	streamed := b.Gateway("writer", ledger.Gateway)
	wantLog(t, streamed, g.Log(1), data)

	reader, full := b.DirectGateway("read", ledger.Read), b.DirectGateway("full", ledger.Full)
	wantErr(t, "a reader", reader.Append(ctx, reader.Log(1), 0, data), shardrpc.ErrForbidden)
	wantErr(t, "another's lane", full.Append(ctx, g.Log(1), 6, data), shardrpc.ErrForbidden)
	must(t, streamed.Fence(ctx, g.Lane, 1, ident.Signed{}))
	wantErr(t, "a fenced epoch", g.Append(ctx, g.Log(1), 6, data), logs.ErrFenced)

	_, err := b.Ledgers.Accept(ctx, b.Vault.Signed)
	must(t, err)
	owner := b.Vault.OwnerLane()
	b.Certify(owner, owner.Enrol(b.Vault.Grant(ledgertest.Key("full"), ledger.Full)))
	must(t, full.Append(ctx, full.Log(1), 0, data))
	b.Certify(owner, owner.Revoke(full.Lane))
	wantErr(t, "a revoked device, in an open session", full.Append(ctx, full.Log(1), 6, data), shardrpc.ErrRevoked)
}

func TestTakeover(t *testing.T) {
	t.Parallel()
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	old, next, last := b.Gateway("old", ledger.Full), b.Gateway("next", ledger.Full), b.Gateway("last", ledger.Full)
	if l := listing(t, next, old.Lane); l.Silent >= 0 {
		t.Errorf("before the first append: %+v", l)
	}
	n, data := old.Log(1), []byte("record")
	must(t, old.Append(ctx, n, 0, data))
	b.Clock.Advance(time.Second)
	_, err := next.List(ctx, logs.Query{From: n, Writer: true}) // it is not that lane's writer
	must(t, err)
	wantErr(t, "its own order", next.Fence(ctx, old.Lane, 1, order(t, b, ledgertest.Key("next"), next.Lane, 2)), shardrpc.ErrForbidden)
	wantErr(t, "another's order", next.Fence(ctx, old.Lane, 1, order(t, b, b.Vault.Owner, last.Lane, 3)), shardrpc.ErrForbidden)
	must(t, next.Fence(ctx, old.Lane, 1, order(t, b, b.Vault.Owner, next.Lane, 2)))
	wantErr(t, "a fenced epoch", old.Append(ctx, n, 6, data), logs.ErrFenced)
	wantErr(t, "a repetition in it", old.Append(ctx, n, 0, data), logs.ErrFenced)
	if l := listing(t, next, old.Lane); l.Fenced != 1 || l.Silent != 1000 {
		t.Errorf("%+v", l)
	}
	c, _ := nodetest.Closing(t, data, ".")
	must(t, next.Close(ctx, n, c))
	must(t, last.Fence(ctx, next.Lane, 2, order(t, b, b.Vault.Owner, last.Lane, 3)))
	wantErr(t, "an outdated order", next.Fence(ctx, last.Lane, 3, order(t, b, b.Vault.Owner, next.Lane, 2)), logs.ErrFenced)
}

// Appends stop while the commit still fits, and the commit makes room for more.
func TestLogsWithinAQuota(t *testing.T) {
	t.Parallel()
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	b.Shelf.Policy = nodetest.Policy(t, nodeconfig.Config{VaultQuota: 4 << 20}, b.Clock.Now)
	g, piece := b.Gateway("device", ledger.Full), make([]byte, 256<<10)
	var data []byte
	for range 4 {
		l, err := g.List(ctx, logs.Query{From: g.Log(1), Writer: true})
		if want := int64(4*len(piece) - len(data)); err != nil || l.Room != want {
			t.Errorf("room for %d bytes, not %d: %v", l.Room, want, err)
		}
		must(t, g.Append(ctx, g.Log(1), int64(len(data)), piece))
		data = append(data, piece...)
	}
	wantErr(t, "no room to close it", g.Append(ctx, g.Log(1), int64(len(data)), piece), logs.ErrFull)
	must(t, g.Append(ctx, g.Log(1), 0, piece))
	c, segment := nodetest.Closing(t, data, ".")
	must(t, g.Close(ctx, g.Log(1), c))
	b.CoverLogs(segment.CID)
	must(t, g.Append(ctx, g.Log(2), 0, piece))

	// A backup takes the rest.
	b.MustPut(b.Session(), nodetest.Segment(t, 2*(2<<20+700<<10), 1), 0)
	first, _ := nodetest.Closing(t, piece, "first")
	second, _ := nodetest.Closing(t, piece, "second")
	must(t, g.Close(ctx, g.Log(2), first))
	wantErr(t, "a second shard of one log", g.Close(ctx, g.Log(2), second), logs.ErrFull)
}

func TestLogsWithinTheCapacity(t *testing.T) {
	t.Parallel()
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	g := b.Gateway("device", ledger.Full)
	must(t, g.Append(ctx, g.Log(1), 0, []byte("x")))
	must(t, b.Volume.Close())
	file := filepath.Join(b.Dir(), nodeconfig.LogsName, b.Vault.ID().Hex(), "*", g.Log(1).String()+"_at_*")
	paths, err := filepath.Glob(file)
	must(t, err)
	for _, number := range []uint64{2, 3} {
		path := filepath.Join(filepath.Dir(paths[0]), g.Log(number).String())
		must(t, errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, logs.MaxSize)))
	}
	b = nodetest.NewBenchAt(t, b.Home, 4)
	if free := b.Volume.Free(); free >= nodetest.Capacity-2*logs.MaxSize {
		t.Errorf("%d bytes are free", free)
	}
	wantErr(t, "no room to close them", b.Gateway("device", ledger.Full).Append(ctx, g.Log(1), 1, []byte("y")), logs.ErrFull)
	must(t, b.Volume.Tidy(ctx))
	if _, known, err := b.Stores().Book.Charter(b.Vault.ID()); !known {
		t.Error("the charter of a vault that has only logs is forgotten:", err)
	}
}

func TestLogsAtALeavingNode(t *testing.T) {
	t.Parallel()
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	g, data := b.Gateway("device", ledger.Full), []byte("record")
	must(t, g.Append(ctx, g.Log(1), 0, data))
	drain(t, b)
	wantErr(t, "an append", g.Append(ctx, g.Log(1), 6, data), logs.ErrLeaving)
	must(t, g.Fence(ctx, g.Lane, 1, ident.Signed{}))
	first, _ := nodetest.Closing(t, data, "first")
	second, _ := nodetest.Closing(t, data, "second")
	must(t, g.Close(ctx, g.Log(1), first))
	must(t, g.Close(ctx, g.Log(1), first))
	wantErr(t, "a second shard", g.Close(ctx, g.Log(1), second), logs.ErrLeaving)
	giver := b.Dial(b.Vault.Members[1].Node.Public())
	wantErr(t, "a copy", giver.Handover(ctx, b.Keys.Cert.Node, b.Vault.ID(), shardrpc.Credential{Charter: b.Vault.Signed}, g.Log(2), data), logs.ErrLeaving)
}

func TestWhoMayHandOver(t *testing.T) {
	t.Parallel()
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	g, data := b.Gateway("device", ledger.Full), []byte("record")
	must(t, g.Fence(ctx, g.Lane, 1, ident.Signed{}))
	give := func(peer ident.PublicKey, c shardrpc.Credential) error {
		return b.Dial(peer).Handover(ctx, b.Keys.Cert.Node, b.Vault.ID(), c, g.Log(1), data)
	}
	_, device := b.Device("device", ledger.Full)
	node := shardrpc.Credential{Charter: b.Vault.Signed}
	wantErr(t, "a device", give(g.Lane, device), shardrpc.ErrForbidden)
	wantErr(t, "a stranger", give(nodetest.DeviceA, node), shardrpc.ErrForbidden)
	for range 2 {
		must(t, give(b.Vault.Members[1].Node.Public(), node))
	}
	l := listing(t, g, g.Lane)
	if len(l.Files) != 1 || l.Files[0].Copy != logs.CopyOf(ident.SumRaw(data).Hash()) || b.Stores().Book.Used(b.Vault.ID(), g.Lane).Bytes != 0 {
		t.Fatalf("%+v", l)
	}
	wantLog(t, g, l.Files[0].Name, data)
	wantErr(t, "an append to a copy", g.Append(ctx, l.Files[0].Name, 6, data), shardrpc.ErrBadRequest)
}

func TestLogsOnAMissingVolume(t *testing.T) {
	t.Parallel()
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	g := b.Gateway("device", ledger.Full)
	must(t, g.Append(ctx, g.Log(1), 0, []byte("record")))
	b.Wipe()
	_, err := g.List(ctx, logs.Query{From: g.Log(1)})
	wantErr(t, "list", err, store.ErrPaused)
	wantErr(t, "append", g.Append(ctx, g.Log(2), 0, []byte("record")), store.ErrPaused)
	wantErr(t, "fence", g.Fence(ctx, g.Lane, 1, ident.Signed{}), store.ErrPaused)
	b.WantEmpty()
}

// The row of a lone 10 KB object at 2/4, over pipes.
func BenchmarkAppend(b *testing.B) {
	g, row := nodetest.NewBench(b, 4).Gateway("device", ledger.Full), make([]byte, 5400)
	for i := int64(0); b.Loop(); i++ {
		must(b, g.Append(b.Context(), g.Log(uint64(1+i/4000)), i%4000*int64(len(row)), row))
	}
}

func BenchmarkCloseLog(b *testing.B) {
	w := nodetest.NewBench(b, 4)
	g, row := w.Gateway("device", ledger.Full), make([]byte, logs.MaxAppend)
	must(b, g.Append(b.Context(), g.Log(1), 0, row))
	c, segment := nodetest.Closing(b, row, "end")
	for b.Loop() {
		must(b, g.Close(b.Context(), g.Log(1), c))
		w.Erase(segment.Key(w.Vault.ID(), 0))
	}
}

// remove puts a charter in force without one of the members.
func remove(t *testing.T, b *nodetest.Bench, node ident.PublicKey) {
	v := b.Vault
	link, err := v.Succeed(v.OwnerLane(), v.Next(func(c *ledger.Charter) {
		c.Members = slices.DeleteFunc(c.Members, func(m ledger.Member) bool { return m.Node == node })
	}), false).Encode()
	must(t, err)
	must(t, b.Stores().Book.AddLink(v.ID(), 2, link))
}

func TestLogsOfARemovedOperator(t *testing.T) {
	t.Parallel()
	v, ctx, data := ledgertest.NewVault("bench", 5), t.Context(), []byte("record")
	removed, member := nodetest.NewBenchOf(t, t.TempDir(), v, 0), nodetest.NewBenchOf(t, t.TempDir(), v, 1)
	g := removed.Gateway("device", ledger.Full)
	must(t, g.Append(ctx, g.Log(1), 0, data))
	must(t, member.Gateway("device", ledger.Full).Append(ctx, g.Log(1), 0, data))
	self := removed.Keys.Cert
	remove(t, removed, self.Node)
	remove(t, member, self.Node)
	wantErr(t, "a new log, on an open stream", g.Append(ctx, g.Log(2), 0, data), logs.ErrLeaving)
	c, _ := nodetest.Closing(t, data, ".")
	must(t, g.Close(ctx, g.Log(1), c))
	member.Shelf.Operator = func(context.Context, ident.PublicKey) ident.PublicKey { return self.Operator }
	must(t, member.Dial(self.Node).Handover(ctx, member.Keys.Cert.Node, v.ID(), shardrpc.Credential{Charter: v.Signed}, g.Log(1), data))
}
