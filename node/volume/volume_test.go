//go:build slow

package volume_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/disk"
)

// wantNoVote tries everything that a member signs, and everything that it tells.
func wantNoVote(b *nodetest.Bench) {
	b.T.Helper()
	ctx, id := b.T.Context(), b.Vault.ID()
	step := b.Vault.OwnerLane().Enrol(b.Vault.Grant(ledgertest.Key("new"), ledger.Full))
	_, charters := b.Ledgers.Charters(ctx, id)
	_, vaults := b.Ledgers.Vaults(ctx, b.Vault.Owner.Public().ID())
	_, heads := b.Ledgers.Heads(ctx, id, nodetest.Nonce)
	_, links := b.Ledgers.Links(ctx, id, b.Vault.Owner.Public(), 1, 10)
	_, body := b.Ledgers.Body(ctx, id, step.Entry.Body)
	_, accept := b.Ledgers.Accept(ctx, b.Vault.Signed)
	_, vote := b.Ledgers.Propose(ctx, id, step.Proposal, step.Signed, step.Body)
	_, ack := b.Ledgers.Certify(ctx, id, b.Vault.Certificate(step))
	_, segments := b.Ledgers.Segments(ctx, id, nodetest.Nonce, []ident.CID{id})
	_, placements := b.Ledgers.Placements(ctx, id, []ident.CID{id})
	request := b.Vault.Request(b.Vault.Owner, ledger.RequestRelease, step.Entry.CID())
	release := b.Vault.Release(request.CID())
	name := ident.SumDagCBOR(release)
	certificate, _, err := ledger.NewReleaseCertificate(release, b.Vault.Consents(release, 3), b.Vault.Charter)
	must(b.T, err)
	undone, _, err := ledger.NewUndoCertificate(name, b.Vault.Undone(name, 3), b.Vault.Charter)
	must(b.T, err)
	_, cases := b.Ledgers.Cases(ctx, id, ident.CID{})
	_, _, free := b.Ledgers.Free(ctx, id, request.CID(), ident.CID{})
	_, consent := b.Ledgers.Consent(ctx, id, release)
	_, released := b.Ledgers.Released(ctx, id, 1, 10)
	_, undo := b.Ledgers.Undo(ctx, id, b.Vault.Undo(b.Vault.Owner, name))
	_, standing := b.Ledgers.Standing(ctx, id, nodetest.Nonce, []ident.CID{name})
	link, err := b.Vault.Link(step).Encode()
	must(b.T, err)
	for what, err := range map[string]error{
		"charters": charters, "vaults": vaults, "heads": heads, "links": links, "body": body, "accept": accept, "propose": vote,
		"certify": ack, "segments": segments, "placements": placements,
		"adopt": b.Ledgers.Adopt(ctx, id, link, step.Body), "place": b.Ledgers.AddPlacement(ctx, id, ledgerrpc.Placement{}),
		"request": b.Ledgers.Request(ctx, id, request, ident.Signed{}), "cases": cases, "free": free, "consent": consent,
		"opine":   b.Ledgers.Opine(ctx, id, ledger.Veto, b.Vault.Opinion(b.Vault.Owner, ledger.Veto, request.CID())),
		"release": b.Ledgers.Release(ctx, id, certificate), "released": released, "undo": undo,
		"undone": b.Ledgers.Undone(ctx, id, undone), "standing": standing,
		"admit": b.Ledgers.Admit(ctx, ledgerrpc.Request{Verb: ledgerrpc.Charters}),
	} {
		if !errors.Is(err, ledgerrpc.ErrPaused) {
			b.T.Errorf("%s: %v; want %v", what, err, ledgerrpc.ErrPaused)
		}
	}
}

// An emptied volume: everything is refused, nothing is made in its place, and it does
// not come back.
func TestWipedVolume(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 100_000, 1)
	b.MustPut(s, g, 0)
	if _, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed); err != nil {
		t.Fatal(err)
	}
	b.Wipe()
	b.WantRefused(s, g, shardrpc.ErrPaused)
	wantNoVote(b)
	for range 3 {
		must(t, b.Volume.Watch(t.Context()))
	}
	b.Volume.WaitClosed()
	must(t, b.Volume.Watch(t.Context()))
	if err := b.Volume.Paused(); !errors.Is(err, store.ErrPaused) {
		t.Error("it is not paused:", err)
	}
	key, cred := b.Device("device", ledger.Full)
	if _, err := b.Open(key.Public(), cred); !errors.Is(err, shardrpc.ErrPaused) {
		t.Error("a session is opened:", err)
	}
	if n := b.Volume.Free(); n != 0 {
		t.Errorf("%d bytes are offered", n)
	}
	b.WantEmpty()
}

// The same without any request: the watch alone finds out.
func TestWatchNoticesWipe(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	must(t, b.Volume.Watch(t.Context()))
	must(t, b.Volume.Paused())
	b.Wipe()
	must(t, b.Volume.Watch(t.Context()))
	if err := b.Volume.Paused(); !errors.Is(err, store.ErrPaused) {
		t.Error(err)
	}
	b.Volume.WaitClosed()
	b.WantEmpty()
}

// What is done while the volume goes away is not done.
func TestWipeDuringUse(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	err := b.Volume.Use(t.Context(), func(*volume.Stores) error {
		b.Wipe()
		return nil
	})
	if !errors.Is(err, store.ErrPaused) {
		t.Error(err)
	}
	if err := b.Volume.Paused(); !errors.Is(err, store.ErrPaused) {
		t.Error("it is not paused:", err)
	}
	b.Volume.WaitClosed()
	b.WantEmpty()
}

// A volume in the place of the node's that belongs to another vote key is not used.
func TestForeignVolume(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	b.Wipe()
	must(t, b.Volume.Watch(t.Context()))
	b.Volume.WaitClosed()
	m := disk.Marker{Volume: disk.VolumeID{2}, Node: b.Me.Node.Public(), Vote: ledgertest.Key("other vote").Public(), Created: 1}
	must(t, disk.Create(b.Dir(), m))
	must(t, b.Volume.Watch(t.Context()))
	if err := b.Volume.Paused(); !errors.Is(err, store.ErrPaused) {
		t.Error(err)
	}
}

// A volume that was away, with everything on it, is used again.
func TestVolumeComesBack(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 100_000, 1)
	b.MustPut(s, g, 0)
	away := b.Dir() + ".away"
	must(t, os.Rename(b.Dir(), away))
	b.WantRefused(s, g, shardrpc.ErrPaused)
	b.Volume.WaitClosed()
	if _, err := os.Lstat(b.Dir()); !errors.Is(err, os.ErrNotExist) {
		t.Fatal("the folder was made again:", err)
	}
	must(t, os.Rename(away, b.Dir()))
	must(t, b.Volume.Watch(t.Context()))
	must(t, b.Volume.Paused())
	if p, err := nodetest.ReadAll(s, g, 0); err != nil || !bytes.Equal(p, g.Rows[0]) {
		t.Errorf("%d bytes, %v", len(p), err)
	}
	if _, err := nodetest.Receipt(t, b, s, nodetest.Nonce, nodetest.Ref(g, 0)); err != nil {
		t.Error(err)
	}
}

// A put whose stream is open when the volume goes away ends, and is refused.
func TestPutUnderWipe(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 3<<20, 1)
	reading, wiped := make(chan struct{}), make(chan struct{})
	row, first := bytes.NewReader(g.Rows[0]), true
	slow := nodetest.ReaderFunc(func(p []byte) (int, error) {
		if first {
			first = false
			close(reading)
			<-wiped
		}
		return row.Read(p[:min(len(p), 1000)])
	})
	result := make(chan error, 1)
	go func() { result <- s.Put(t.Context(), nodetest.Nonce, 0, g.Descriptor, slow) }()
	<-reading
	b.Wipe()
	must(t, b.Volume.Watch(t.Context()))
	close(wiped)
	if err := <-result; !errors.Is(err, shardrpc.ErrPaused) {
		t.Error(err)
	}
	b.Volume.WaitClosed()
	b.WantEmpty()
}

// A node that starts without its volume is paused until the volume is there.
func TestStartWithoutVolume(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	must(t, b.Volume.Close())
	away := b.Dir() + ".away"
	must(t, os.Rename(b.Dir(), away))
	v, err := volume.Open(t.Context(), b.Volume.Config)
	must(t, err)
	defer func() { must(t, v.Close()) }()
	if err := v.Use(t.Context(), func(*volume.Stores) error { return nil }); !errors.Is(err, store.ErrPaused) {
		t.Error(err)
	}
	must(t, os.Rename(away, b.Dir()))
	must(t, v.Watch(t.Context()))
	must(t, v.Use(t.Context(), func(*volume.Stores) error { return nil }))
}

// A volume that another process has open is an error at the start.
func TestStartWithVolumeInUse(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	if _, err := volume.Open(t.Context(), b.Volume.Config); !errors.Is(err, disk.ErrInUse) {
		t.Error(err)
	}
}

// What the operator offers, and what is really there.
func TestInfo(t *testing.T) {
	b := nodetest.NewBench(t, 4)
	info, err := b.Session().Info(t.Context())
	must(t, err)
	if info.Capacity != nodetest.Capacity || info.Free > nodetest.Capacity || info.Free < 1 || info.Network != ledgertest.Network || !info.Clock.Equal(b.Clock.Now()) {
		t.Errorf("%+v", info)
	}
	// Other programs write to the same file system between two looks.
	nodetest.Until(t, "a disk that has less than is offered bounds what is free", func() bool {
		n := volume.FreeSpace(b.Dir(), store.Usage{Capacity: 1 << 62})
		return n == volume.FreeOnDisk(b.Dir())-volume.ReservedBytes && n <= 1<<60
	})
	if n := volume.FreeSpace(filepath.Join(b.Dir(), "not there"), store.Usage{Capacity: 10, Used: 20}); n != 0 {
		t.Errorf("%d free of a full volume", n)
	}
}

// Whoever loses the ledgers alone has lost his votes as well: the volume is paused,
// and no new ledger is made.
func TestLostLedger(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	if _, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed); err != nil {
		t.Fatal(err)
	}
	must(t, b.Volume.Close())
	ledgers := filepath.Join(b.Dir(), nodeconfig.LedgerName)
	must(t, os.RemoveAll(ledgers))
	for _, folder := range []bool{false, true} {
		v, err := volume.Open(t.Context(), b.Volume.Config)
		must(t, err)
		if err := v.Paused(); !errors.Is(err, store.ErrPaused) {
			t.Errorf("an empty folder %v: %v", folder, err)
		}
		must(t, v.Close())
		if left, err := os.ReadDir(ledgers); len(left) > 0 {
			t.Errorf("made: %v, %v", left, err)
		}
		must(t, os.MkdirAll(ledgers, 0o700))
	}
}

// Whoever loses the ledgers' database serves what the files prove, and votes no more.
func TestLostDatabase(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	if _, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed); err != nil {
		t.Fatal(err)
	}
	must(t, b.Volume.Close())
	found, err := filepath.Glob(filepath.Join(b.Dir(), nodeconfig.LedgerName, "*.db"))
	if err != nil || len(found) != 1 {
		t.Fatal(found, err)
	}
	must(t, os.Remove(found[0]))
	v, err := volume.Open(t.Context(), b.Volume.Config)
	must(t, err)
	defer func() { must(t, v.Close()) }()
	b.Ledgers.Volume = v
	if charters, err := b.Ledgers.Charters(t.Context(), b.Vault.ID()); err != nil || len(charters) != 1 {
		t.Error(charters, err)
	}
	if _, err := b.Ledgers.Heads(t.Context(), b.Vault.ID(), nodetest.Nonce); !errors.Is(err, ledgerrpc.ErrForgotten) {
		t.Error("it signs:", err)
	}
}
