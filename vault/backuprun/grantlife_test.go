//go:build slow

package backuprun

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/sessiontest"
)

// lateMember tells no heads before a member was asked for a vote.
type lateMember struct {
	*ledgerrpc.Member
	asked *atomic.Bool
}

func (l lateMember) Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	if !l.asked.Load() {
		return ident.Signed{}, errors.New("not yet")
	}
	return l.Member.Heads(ctx, vault, nonce)
}

func (l lateMember) Propose(ctx context.Context, vault ident.CID, proposal, entry ident.Signed, body []byte) (ident.Signed, error) {
	l.asked.Store(true)
	return l.Member.Propose(ctx, vault, proposal, entry, body)
}

// guestRequest is a new machine's request to join.
func guestRequest(t *testing.T, m interrupted) ledger.JoinRequest {
	t.Helper()
	text, _, err := devices.RequestToJoin(local.Home{Dir: t.TempDir(), Cache: t.TempDir()}, "shop", "guest", m.opts)
	path := filepath.Join(t.TempDir(), "request")
	if err := errors.Join(err, os.WriteFile(path, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	request, err := devices.ReadRequest(path)
	if err != nil {
		t.Fatal(err)
	}
	return request
}

// opened is a session that ends with the test.
func (m interrupted) opened(t *testing.T) *vault.Session {
	t.Helper()
	s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// meetsLoneClock has only a liar tell its clock, which is 1,000 days ahead. The others are back in time to vote.
func (m interrupted) meetsLoneClock(t *testing.T, s *vault.Session) {
	t.Helper()
	var asked atomic.Bool
	m.meetsAll(t, s, s.Replica.Charter().Members, func(i int, truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
		if i > 0 {
			return lateMember{truth, &asked}
		}
		return falseMember{Member: truth, key: key, heads: func(h *ledger.Heads) { h.Clock += 1000 * guestLife.Milliseconds() }}
	})
}

const guestLife = 24 * time.Hour

// The grant ends when the owner has said.
func TestLoneLiarExtendsNoGrant(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	var kit local.Kit
	m := newMachine(t, func(k local.Kit) error { kit = k; return nil })
	request, s := guestRequest(t, m), m.opened(t)
	m.meetsLoneClock(t, s)
	if _, _, err := s.Registry.AddDevice(t.Context(), kit.Entropy, devices.NewDevice{Request: request, Rights: ledger.Read, Life: guestLife}); err != nil {
		t.Fatal(err)
	}
	if g := s.Replica.History.Grants[request.Device]; g.ValidAt(time.Now()) != nil || g.ValidAt(time.Now().Add(guestLife)) == nil {
		t.Errorf("a grant for one day ends on %s", ledger.Time(g.Expires))
	}
}

// A reader that waits for the vault's new key is not taken for one whose grant has ended.
func TestLoneLiarPassesNoReaderOver(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	var kit local.Kit
	m := newMachine(t, func(k local.Kit) error { kit = k; return nil })
	request, s := guestRequest(t, m), m.opened(t)
	if _, _, err := s.Registry.AddDevice(t.Context(), kit.Entropy, devices.NewDevice{Request: request, Rights: ledger.Read, Life: guestLife}); err != nil {
		t.Fatal(err)
	}
	if err := sessiontest.KeepUntold(t, s, kit.Entropy, charters.Change{Rotate: true}); err != nil {
		t.Fatal(err)
	}
	s.Close()
	s = m.opened(t)
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Close()

	s = m.opened(t)
	m.meetsLoneClock(t, s)
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Charters.RenewReaders(t.Context(), kit.Entropy); err != nil {
		t.Fatal(err)
	}
	if given, err := s.Charters.IdentitiesGiven(t.Context()); err != nil || given[request.Device] != s.Replica.Charter().Identity {
		t.Errorf("the reader has identity %d of %d: %v", given[request.Device], s.Replica.Charter().Identity, err)
	}
}
