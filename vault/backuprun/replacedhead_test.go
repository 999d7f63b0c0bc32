//go:build slow

package backuprun

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// staleMember shows one link as all of a lane.
type staleMember struct {
	falseMember
	lane ident.PublicKey
	link []byte
}

func (s staleMember) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	if lane == s.lane && from == 1 {
		return [][]byte{s.link}, nil
	}
	return s.Member.Links(ctx, vault, lane, from, limit)
}

// One member shows a certified entry that lost its place to a final one. The first Sync of a
// machine that has seen neither ends at the final one, whichever member it asks first, and
// even if its cache takes no entries and no member shows the lost one again.
func TestFirstSyncEndsAtTheFinalHead(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	lost, body := m.prepareEntry(t, s, "lost")
	cert, err := ledger.NewCertificate(voteOfSome(t, s, 3, lost, body), s.Replica.Charter())
	must(t, err)
	link, err := ledger.Link{V: 1, Entry: lost, Cert: cert}.Encode()
	must(t, err)
	final, body := m.secondEntry(t, s, "final")
	_, err = s.Replica.Offer(t.Context(), s.Replica.Profile.Device, final, body)
	must(t, err)
	lane, members := s.Replica.Device(), s.Replica.Charter().Members
	s.Close()
	for round, member := range []ledger.Member{members[0], members[3], members[0]} {
		uncached := round == 2
		reader, err := vault.Open(t.Context(), local.Home{Dir: m.home.Dir, Cache: t.TempDir()}, "shop", m.opts)
		must(t, err)
		defer reader.Close()
		must(t, os.RemoveAll(filepath.Join(m.home.VaultDir("shop"), replica.RememberedName)))
		if uncached {
			reader.Replica.History.Dir = os.DevNull
		}
		m.meets(t, reader, member, func(truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
			heads := func(h *ledger.Heads) {
				for i := range h.Lanes {
					if h.Lanes[i].Lane == lane {
						h.Lanes[i].Height, h.Lanes[i].Entry = 1, lost.CID()
					}
				}
			}
			stale := staleMember{falseMember{Member: truth, key: key, heads: heads}, lane, link}
			if uncached {
				return showsOnce{stale, new(atomic.Bool)}
			}
			return stale
		})
		st, err := reader.Replica.Sync(t.Context())
		if head, _ := reader.Replica.History.Head(lane); err != nil || head.CID != final.CID() || st.Freshness != ledger.FreshProven {
			t.Errorf("%s is stale: the head is %.8s, want %.8s; %v, %v", member.Name, head.CID.Hex(), final.CID().Hex(), st.Freshness, err)
		}
	}
}

// showsOnce is a staleMember that does not show its link a second time.
type showsOnce struct {
	staleMember
	shown *atomic.Bool
}

func (s showsOnce) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	if lane == s.lane && s.shown.Swap(true) {
		return nil, nil
	}
	return s.staleMember.Links(ctx, vault, lane, from, limit)
}

// The first entries of all lanes have the same height and no predecessor. A member that shows one in
// place of another proves no fork, and does not stop a Sync.
func TestEntryOfAnotherLaneIsNoFork(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	r, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader("one"), Program: "test"})
	must(t, err)
	s.Replica.Flush()
	link, owner := s.Replica.History.CachedLink(s.Replica.Device(), 1), s.Replica.Charter().Owner
	s.Close()
	s, err = vault.Open(t.Context(), m.home, "shop", m.opts)
	must(t, err)
	defer s.Close()
	m.meets(t, s, s.Replica.Charter().Members[0], func(truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
		heads := func(h *ledger.Heads) {
			for i := range h.Lanes {
				h.Lanes[i].Entry = r.Final.Link.CID
			}
		}
		return staleMember{falseMember{Member: truth, key: key, heads: heads}, owner, link}
	})
	if st, err := s.Replica.Sync(t.Context()); err != nil || st.Freshness != ledger.FreshProven {
		t.Errorf("%v, %v", st.Freshness, err)
	}
}
