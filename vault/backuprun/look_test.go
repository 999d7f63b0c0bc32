//go:build slow

package backuprun

import (
	"context"
	"errors"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/testnet"
	"holdfast/vault"
)

// hidesRequests is a member that answers everything but questions about requests.
type hidesRequests struct{ *ledgerrpc.Member }

func (hidesRequests) Cases(context.Context, ident.CID, ident.CID) ([][]byte, error) {
	return nil, ledger.ErrBehind
}

// Enough members answer about heads, and too few about requests: a watch has not seen the vault.
func TestLookNeedsAnswersAboutRequests(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
	must(t, err)
	defer s.Close()
	members := s.Replica.Charter().Members
	m.meets(t, s, members[0], func(truth *ledgerrpc.Member, _ ident.PrivateKey) everythingOf { return hidesRequests{truth} })
	_, err = s.News.Look(t.Context())
	must(t, err)
	for _, member := range members[2:] {
		_, err := m.net.Break(t.Context(), testnet.Kill, "operator="+member.Name)
		must(t, err)
	}
	if all, err := s.News.Look(t.Context()); !errors.Is(err, poll.ErrNetwork) || len(all) == 0 {
		t.Errorf("%d news, %v", len(all), err)
	}
	must(t, s.Replica.StandingOf(s.Replica.Heard()).Enough())
}

// hidesReleases is a member that answers everything but questions about releases.
type hidesReleases struct{ *ledgerrpc.Member }

func (hidesReleases) Released(context.Context, ident.CID, int64, int) ([][]byte, error) {
	return nil, ledger.ErrBehind
}

// All members answer about heads, and too few about releases: the snapshots may have been deleted.
func TestSyncNeedsAnswersAboutReleases(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
	must(t, err)
	defer s.Close()
	m.meetsAll(t, s, s.Replica.Charter().Members[1:], func(_ int, truth *ledgerrpc.Member, _ ident.PrivateKey) everythingOf { return hidesReleases{truth} })
	if st, err := s.Replica.Sync(t.Context()); err != nil || st.Freshness != ledger.FreshUnknown || len(st.Silent) != 3 {
		t.Errorf("%+v, %v", st, err)
	}
	if all, err := s.News.Look(t.Context()); !errors.Is(err, poll.ErrNetwork) || len(all) == 0 {
		t.Errorf("%d news, %v", len(all), err)
	}
}
