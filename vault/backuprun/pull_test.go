//go:build slow

package backuprun

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// A member that names entries which do not exist, and shows none, hides no snapshot, neither
// from a machine that knows the first of them nor from one that knows nothing yet; and it
// does not count among those that prove a head.
func TestInventedHeadsHideNothing(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	backup := func(seed uint64) string {
		s := m.begin(t)
		defer s.Close()
		r, err := Run(t.Context(), s, Backup{Name: "a", Stream: bytes.NewReader(bytesOf(seed, 3000)), Program: "test"})
		if err != nil {
			t.Fatal(err)
		}
		return r.ID()
	}
	backup(1)
	behind, empty := m, m
	behind.home.Cache, empty.home.Cache = t.TempDir(), t.TempDir()
	behind.begin(t).Close()
	backup(2)
	newest := backup(3)
	for name, reader := range map[string]interrupted{"one that is behind": behind, "an empty cache": empty} {
		s, err := vault.Open(t.Context(), reader.home, "shop", m.opts)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		reader.meets(t, s, s.Replica.Charter().Members[0], func(truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
			return falseMember{
				Member: truth, key: key,
				heads: func(h *ledger.Heads) {
					for i := range h.Lanes {
						h.Lanes[i].Height += 1000
						h.Lanes[i].Entry = ident.SumDagCBOR([]byte("nothing"))
					}
				},
				links: func([][]byte) [][]byte { return nil },
			}
		})
		st, err := s.Replica.Sync(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if st.Answers != 3 || len(st.Unproved) != 1 || st.Freshness != ledger.FreshProven {
			t.Errorf("%s: %+v", name, st)
		}
		if all, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{}); err != nil || len(all) != 3 || all[2].ID() != newest {
			t.Errorf("%s sees %d snapshots, %v", name, len(all), err)
		}
	}
}

// tarrying is a member that hands out links one by one and no bodies, and counts how often it
// is asked, and what it is given.
type tarrying struct {
	falseMember
	links, bodies, given *atomic.Int32
}

func (l tarrying) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	l.links.Add(1)
	return l.Member.Links(ctx, vault, lane, from, min(limit, 1))
}

func (l tarrying) Body(ctx context.Context, vault, body ident.CID) ([]byte, error) {
	if l.bodies.Add(1) == 1 { // of this device's enrolment, without which no link counts
		return l.Member.Body(ctx, vault, body)
	}
	return nil, ledgerrpc.ErrNotFound
}

func (l tarrying) Adopt(context.Context, ident.CID, []byte, []byte) error {
	l.given.Add(1)
	return nil
}

// A member can let each answer come at the last moment. It is waited for a few times, and not
// once for each snapshot there is.
func TestTarryingMember(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	const snapshots = 8
	for i := range uint64(snapshots) {
		if _, err := Run(t.Context(), s, Backup{Name: "a", Stream: bytes.NewReader(bytesOf(i, 100)), Program: "test"}); err != nil {
			t.Fatal(err)
		}
	}
	s.Close()
	m.home.Cache = t.TempDir()
	s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var links, bodies, given atomic.Int32
	m.meets(t, s, s.Replica.Charter().Members[0], func(truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
		return tarrying{falseMember{Member: truth, key: key}, &links, &bodies, &given}
	})
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	if all, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{}); err != nil || len(all) != snapshots {
		t.Errorf("%d snapshots, %v", len(all), err)
	}
	if links.Load() > 3 || bodies.Load() > 2 {
		t.Errorf("it was asked for links %d times, for bodies %d times", links.Load(), bodies.Load())
	}

	// It says that it has nothing, and another one lacks the newest entry.
	answers, _, err := s.Replica.AskHeads(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	answers[0].Value.Lanes = nil
	for i, l := range answers[1].Value.Lanes {
		if l.Lane == s.Replica.Device() {
			answers[1].Value.Lanes[i].Height, answers[1].Value.Lanes[i].Entry = l.Height-1, s.Replica.History.Lanes[l.Lane][l.Height-2].CID
		}
	}
	s.Replica.Spread(t.Context(), answers)
	if given.Load() != 0 {
		t.Errorf("it was given %d entries that others have", given.Load())
	}
}

// lateHeads is an honest member whose heads come after the others have been waited for.
type lateHeads struct{ *ledgerrpc.Member }

func (l lateHeads) Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	select {
	case <-ctx.Done():
	case <-time.After(poll.BesideOthers + time.Second):
	}
	return l.Member.Heads(ctx, vault, nonce)
}

// A liar that invents entries of the owner answers quickly, so that a slow member is given up.
func TestLiarAndSlowMemberStopNoBackup(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	m.meetsAll(t, s, s.Replica.Charter().Members[:2], func(i int, truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
		if i == 1 {
			return lateHeads{truth}
		}
		return falseMember{Member: truth, key: key, heads: func(h *ledger.Heads) {
			for i := range h.Lanes {
				h.Lanes[i].Height += 1000
			}
		}}
	})
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := Run(t.Context(), s, Backup{Name: "a", Stream: bytes.NewReader(bytesOf(1, 3000)), Program: "test"}); err != nil {
		t.Fatal(err)
	}
}
