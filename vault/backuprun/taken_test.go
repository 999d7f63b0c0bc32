//go:build slow

package backuprun

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/local"
	"holdfast/vault/sessiontest"
)

// namesake is a member that gives another's key for a vote key of its own.
type namesake struct {
	falseMember
	certified ident.PrivateKey
	other     ident.PublicKey
}

func (n namesake) Key(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	signed, err := n.Member.Key(ctx, vault, nonce)
	var k ledger.MemberKey
	if err != nil || wire.Decode(signed.Object, &k) != nil {
		return signed, err
	}
	k.Vote = n.other
	return ledger.SignMemberKey(n.certified, k)
}

// certifiedKey reads the vote key of the certificate of a member's node from its disk.
func (m interrupted) certifiedKey(t *testing.T, s *vault.Session, member ledger.Member) ident.PrivateKey {
	t.Helper()
	of, err := s.Replica.Host.Node(t.Context(), member.Node)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 4 {
		key, _, err := identity.ReadKeyFile(filepath.Join(m.net.NodeDir(fmt.Sprintf("node-%d", i+1)), "keys", "vote.key"), identity.VoteKey)
		if err != nil {
			t.Fatal(err)
		}
		if key.Public() == of.Certificate.Vote {
			return key
		}
	}
	t.Fatalf("no vote key of %s", member.Name)
	return ident.PrivateKey{}
}

// One member that gives a key which another has, or gives as well, stops no change.
func TestKeysOfOthersStopNoChange(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	for name, key := range map[string]func(s *vault.Session, honest ledger.Member) ident.PublicKey{
		"its node's": func(_ *vault.Session, honest ledger.Member) ident.PublicKey { return honest.Node },
		"its new vote key": func(s *vault.Session, honest ledger.Member) ident.PublicKey {
			signed, err := s.Replica.Member(honest).Key(t.Context(), s.Replica.Vault(), ledger.KeyNonce(s.Replica.Charter().CID()))
			var k ledger.MemberKey
			if err != nil || wire.Decode(signed.Object, &k) != nil {
				t.Fatalf("%+v, %v", k, err)
			}
			return k.Vote
		},
	} {
		s := m.begin(t)
		now := s.Replica.Charter()
		liar, other := now.Members[0], key(s, now.Members[1])
		s.Close()
		s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
		if err != nil {
			t.Fatal(err)
		}
		m.meets(t, s, liar, func(truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
			return namesake{falseMember{Member: truth, key: key}, m.certifiedKey(t, s, liar), other}
		})
		out, err := s.Charters.Change(t.Context(), entropy, charters.Change{Renew: true})
		if err != nil || !out.Done || out.Charter.Members[0].Vote != liar.Vote || out.Charter.Members[2].Vote == now.Members[2].Vote {
			t.Errorf("%s: %+v, %v", name, out, err)
		}
		s.Close()
	}
}

// keyless is a member that gives no new vote key.
type keyless struct{ falseMember }

func (keyless) Key(context.Context, ident.CID, [16]byte) (ident.Signed, error) {
	return ident.Signed{}, ledger.ErrForbidden
}

// A member that keeps a spare operator's key as its vote key is named when that operator is added.
func TestMemberWithTheKeyOfASpareIsNamed(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	var kit local.Kit
	m := newMachineWith(t, 5, func(k local.Kit) error { kit = k; return nil })
	s := m.begin(t)
	named := func(name string) ledger.Member {
		members := s.Replica.Charter().Members
		return members[slices.IndexFunc(members, func(m ledger.Member) bool { return m.Name == name })]
	}
	liar, spare := named("op-1"), named("op-5")
	change := func(c charters.Change, as func(falseMember) everythingOf) error {
		m.meetsWith(t, s, []ledger.Member{liar}, func(_ int, truth *ledgerrpc.Member) everythingOf { return as(falseMember{Member: truth}) })
		_, err := s.Charters.Change(t.Context(), kit.Entropy, c)
		return err
	}
	certified := m.certifiedKey(t, s, liar)
	spares := []ident.PublicKey{spare.Operator}
	err := change(charters.Change{Remove: spares, Admit: spares}, func(f falseMember) everythingOf { return namesake{f, certified, spare.Operator} })
	if err != nil || named("op-1").Vote != spare.Operator {
		t.Fatalf("the liar has not got the key: %v", err)
	}
	keeps := func(f falseMember) everythingOf { return keyless{f} }
	err = change(charters.Change{Add: spares}, keeps)
	if !errors.Is(err, charters.ErrTaken) || !strings.Contains(err.Error(), liar.Name) {
		t.Errorf("the liar is not named: %v", err)
	}
}

// feigner is a member that claims to have lost the vault, and gives no new vote key.
type feigner struct{ keyless }

func (feigner) Heads(context.Context, ident.CID, [16]byte) (ident.Signed, error) {
	return ident.Signed{}, ledgerrpc.ErrUnknownVault
}

// One member can have a renewal refused. The rotation that the command then suggests must end a freeze.
func TestFeignedLossKeepsNoVaultFrozen(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	s := m.begin(t)
	if err := sessiontest.FreezeFor(t.Context(), s, entropy, charters.Change{Renew: true}); err != nil {
		t.Fatal(err)
	}
	m.meetsWith(t, s, s.Replica.Charter().Members[:1], func(_ int, truth *ledgerrpc.Member) everythingOf {
		return feigner{keyless{falseMember{Member: truth}}}
	})
	if _, err := s.Charters.Change(t.Context(), entropy, charters.Change{Renew: true}); !errors.Is(err, charters.ErrNoneRenewed) {
		t.Fatal(err)
	}
	if out, err := s.Charters.Change(t.Context(), entropy, charters.Change{Rotate: true}); err != nil || out.Charter.Number != 2 {
		t.Errorf("charter %d: %v", out.Charter.Number, err)
	}
}

// amnesiac is a member that says that it has lost its votes.
type amnesiac struct {
	falseMember
	certified ident.PrivateKey
	loss      ledger.Loss
}

func (a amnesiac) Loss(context.Context, ident.CID, [16]byte) (ident.Signed, error) {
	return ledger.SignLoss(a.certified, a.loss)
}

// A member that asks for another key in its loss than it has given before is left out of a
// rescue: with it the members would refuse the request, each time anew.
func TestLossWithAnotherKey(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, _ := newOwned(t)
	s := m.begin(t)
	liar := s.Replica.Charter().Members[0]
	asked, other := ident.NewPrivateKey([32]byte{1}).Public(), ident.NewPrivateKey([32]byte{2}).Public()
	certified := m.certifiedKey(t, s, liar)
	loss := ledger.Loss{
		Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Operator: liar.Operator, Node: liar.Node, Vote: liar.Vote, Next: asked,
		Clock: ledger.Millis(s.Replica.Options.Now()),
	}
	m.meets(t, s, liar, func(truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
		return amnesiac{falseMember{Member: truth, key: key}, certified, loss}
	})
	for key, want := range map[ident.PublicKey]error{asked: nil, other: charters.ErrOtherKey} {
		liar.Vote = key
		if _, err := s.Charters.LossOf(t.Context(), liar); !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
}
