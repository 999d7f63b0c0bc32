package vault

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/race"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault/devices"
	"holdfast/vault/local"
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

// Only a liar tells its clock, and the others are back in time to vote. The grant ends when the owner has said.
func TestLoneLiarExtendsNoGrant(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	const life = 24 * time.Hour
	var kit local.Kit
	m := newMachine(t, func(k local.Kit) error { kit = k; return nil })
	text, _, err := devices.RequestToJoin(local.Home{Dir: t.TempDir(), Cache: t.TempDir()}, "shop", "guest", m.opts)
	path := filepath.Join(t.TempDir(), "request")
	if err := errors.Join(err, os.WriteFile(path, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	request, err := devices.ReadRequest(path)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Open(t.Context(), m.home, "shop", m.opts)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var asked atomic.Bool
	m.meetsAll(t, s, s.Charter().Members, func(i int, truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
		if i > 0 {
			return lateMember{truth, &asked}
		}
		return falseMember{Member: truth, key: key, heads: func(h *ledger.Heads) { h.Clock += 1000 * life.Milliseconds() }}
	})
	if _, _, err := s.Registry.AddDevice(t.Context(), kit.Entropy, devices.NewDevice{Request: request, Rights: ledger.Read, Life: life}); err != nil {
		t.Fatal(err)
	}
	if g := s.History.Grants[request.Device]; g.ValidAt(time.Now()) != nil || g.ValidAt(time.Now().Add(life)) == nil {
		t.Errorf("a grant for one day ends on %s", ledger.Time(g.Expires))
	}
}
