package audit

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/store"
)

func countRows(b *Board, buckets ...[]byte) (n int) {
	for _, bucket := range buckets {
		for range b.each(bucket, nil) {
			n++
		}
	}
	return n
}

// A stranger has shards placed with his own node, and lists none of them once the disk is full.
func TestDeniedShardsFillNoDisk(t *testing.T) {
	const segments = leastRows + 500
	w := newWorld(t, 2, 1, segments, 1<<10)
	h, m := w.holders[1], w.members[0]
	b, second, honest := m.board, ident.SumDagCBOR([]byte("second")), ident.SumDagCBOR([]byte("honest"))
	b.Room = Room{Scarce: func(ident.CID) bool { return true }, Sharing: func(vault ident.CID) ([]ident.CID, error) {
		if vault == honest {
			return []ident.CID{honest}, nil
		}
		return []ident.CID{w.vault.ID, second}, nil
	}}
	shards := h.any(segments)
	h.lose(shards...)
	if err := m.auditor.Round(t.Context(), b); !errors.Is(err, store.ErrFull) {
		t.Errorf("the round: %v", err)
	}
	if n := countRows(b, bucketDoubts, bucketMissing); n != leastRows {
		t.Errorf("%d rows are written", n)
	}
	if err := b.Lost(second, h.key.Public(), shards[0]); !errors.Is(err, store.ErrFull) {
		t.Errorf("another vault of the network: %v", err)
	}
	must(t, b.Lost(honest, h.key.Public(), shards[0]))

	// Doubts still become findings, and what is repaired makes room.
	var doubted []custody.Shard
	for e := range b.each(bucketDoubts, nil) {
		doubted = append(doubted, e.shard)
	}
	must(t, b.Lost(w.vault.ID, h.key.Public(), doubted[0]))
	must(t, b.Found(w.vault.ID, h.key.Public(), doubted[0]))
	must(t, b.Lost(second, h.key.Public(), shards[0]))
}

func TestNewHoldersFillNoDisk(t *testing.T) {
	w := newWorld(t, 2, 1, 1, 1<<10)
	m := w.members[0]
	for _, want := range []int{0, 2} {
		m.board.Room.Scarce = func(ident.CID) bool { return want == 0 }
		w.round()
		must(t, m.board.Close())
		m.open(w)
		if len(m.board.holders) != want || len(m.board.nodes) != want {
			t.Errorf("%d holders and %d nodes are written, want %d", len(m.board.holders), len(m.board.nodes), want)
		}
	}
}

// A member that cannot write down a loss must not report that the holder has proved everything since.
func TestUnrecordedLossIsNoProof(t *testing.T) {
	w := newWorld(t, 2, 1, 50, 1<<10)
	h, m := w.holders[1], w.members[0]
	w.round()
	before := w.of(m, h).Proof
	always := func(ident.CID) bool { return true }
	m.board.Room = Room{Scarce: always, Barred: always}
	h.lose(h.any(5)...)
	for range 2 * day / w.rules.Every {
		w.now = w.now.Add(w.rules.Every)
		if err := m.auditor.Round(t.Context(), m.board); err != nil && !errors.Is(err, store.ErrFull) {
			t.Fatal(err)
		}
	}
	if got := w.of(m, h); got.Proof.After(before.Add(day)) || got.Report().Missing == 0 {
		t.Errorf("proved until %v, with %d missing; the loss was at %v", got.Proof, got.Report().Missing, before)
	}
	m.board.Room = Room{}
	w.rounds(2)
	if got := w.of(m, h); got.Missing != 5 || got.Proof.Before(before.Add(2*day)) {
		t.Errorf("with room: %+v", got)
	}
}

// The same on a disk that other programs have filled, whether or not the vault is listed.
func TestLossOnAFullDiskIsNoProof(t *testing.T) {
	const segments = 2000
	w := newWorld(t, 2, 1, segments, 1<<10)
	h, m := w.holders[1], w.members[0]
	w.round()
	before := w.of(m, h).Proof
	m.board.db.MaxSize = 1 // the file cannot grow
	h.lose(h.any(segments)...)
	if m.board.Lost(w.vault.ID, m.auditor.Me, w.holders[0].any(segments)...) == nil || w.of(m, w.holders[0]).Report().Missing == 0 {
		t.Errorf("its own loss: %+v", w.of(m, w.holders[0]))
	}
	w.now = w.now.Add(day)
	if err := m.auditor.Round(t.Context(), m.board); err == nil || m.board.Broken() != nil {
		t.Fatalf("the round: %v; the board: %v", err, m.board.Broken())
	}
	if got := w.of(m, h); got.Proof.After(before) || !got.Unrecorded {
		t.Errorf("reported as whole: %+v", got)
	}
	m.board.db.MaxSize = 0
}
