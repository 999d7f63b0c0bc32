package vault

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/p2p/ledgerrpc"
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
func (m interrupted) certifiedKey(t *testing.T, s *Session, member ledger.Member) ident.PrivateKey {
	t.Helper()
	of, err := s.host.Node(t.Context(), member.Node)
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
	m, entropy := newOwned(t)
	for name, key := range map[string]func(s *Session, honest ledger.Member) ident.PublicKey{
		"its node's": func(_ *Session, honest ledger.Member) ident.PublicKey { return honest.Node },
		"its new vote key": func(s *Session, honest ledger.Member) ident.PublicKey {
			signed, err := s.member(honest).Key(t.Context(), s.vault, ledger.KeyNonce(s.charter.CID()))
			var k ledger.MemberKey
			if err != nil || wire.Decode(signed.Object, &k) != nil {
				t.Fatalf("%+v, %v", k, err)
			}
			return k.Vote
		},
	} {
		s := m.begin(t)
		now := s.charter
		liar, other := now.Members[0], key(s, now.Members[1])
		s.Close()
		s, err := m.home.Open(t.Context(), "shop", m.opts)
		if err != nil {
			t.Fatal(err)
		}
		m.meets(t, s, liar, func(truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
			return namesake{falseMember{Member: truth, key: key}, m.certifiedKey(t, s, liar), other}
		})
		out, err := s.Change(t.Context(), entropy, Change{Renew: true})
		if err != nil || !out.Done || out.Charter.Members[0].Vote != liar.Vote || out.Charter.Members[2].Vote == now.Members[2].Vote {
			t.Errorf("%s: %+v, %v", name, out, err)
		}
		s.Close()
	}
}

// Of several that give one key the member gets it that has no other; and nobody gets one that
// stands for another member.
func TestRefuseTaken(t *testing.T) {
	key := func(i byte) ident.PublicKey { return ident.NewPrivateKey([32]byte{i}).Public() }
	members := make([]ledger.Member, 3)
	for i := range members {
		members[i] = ledger.Member{Operator: key(byte(10 + i)), Node: key(byte(20 + i)), Vote: key(byte(30 + i))}
	}
	for name, c := range map[string]struct {
		gives [3]byte // which key each gives
		needs int     // the member that has none that is good
		want  [3]bool // taken
	}{
		"their own":           {[3]byte{1, 2, 3}, -1, [3]bool{true, true, true}},
		"the one it has":      {[3]byte{30, 2, 3}, -1, [3]bool{true, true, true}},
		"another's operator":  {[3]byte{11, 2, 3}, -1, [3]bool{false, true, true}},
		"another's node":      {[3]byte{21, 2, 3}, -1, [3]bool{false, true, true}},
		"another's vote key":  {[3]byte{31, 2, 3}, -1, [3]bool{false, true, true}},
		"one key for two":     {[3]byte{2, 2, 3}, -1, [3]bool{false, false, true}},
		"one that one needs":  {[3]byte{2, 2, 3}, 1, [3]bool{false, true, true}},
		"one of three needs":  {[3]byte{2, 2, 2}, 1, [3]bool{false, true, false}},
		"one that none needs": {[3]byte{2, 2, 3}, 2, [3]bool{false, false, true}},
	} {
		answers := make([]answer[ownKey], len(members))
		for i := range answers {
			answers[i] = answer[ownKey]{Member: members[i], Value: ownKey{vote: key(c.gives[i])}}
		}
		refuseTaken(members, answers, []int{0, 1, 2}, func(m ledger.Member) bool { return c.needs >= 0 && m == members[c.needs] })
		for i, a := range answers {
			if a.Err == nil != c.want[i] {
				t.Errorf("%s: member %d: %v", name, i, a.Err)
			}
		}
	}
}

// Where several that need a key give the same one, one of them gets it, and not always the same.
func TestTakenKeyIsDrawn(t *testing.T) {
	members := []ledger.Member{{Name: "liar"}, {Name: "honest"}}
	for i, order := range [][]int{{1, 0}, {0, 1}} {
		answers := make([]answer[ownKey], len(members))
		for j := range answers {
			answers[j].Value.vote = ident.NewPrivateKey([32]byte{7}).Public()
		}
		refuseTaken(members, answers, order, func(ledger.Member) bool { return true })
		if answers[i].Err != nil || answers[1-i].Err == nil {
			t.Errorf("%v: %v, %v", order, answers[0].Err, answers[1].Err)
		}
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
	m, _ := newOwned(t)
	s := m.begin(t)
	liar := s.charter.Members[0]
	asked, other := ident.NewPrivateKey([32]byte{1}).Public(), ident.NewPrivateKey([32]byte{2}).Public()
	certified := m.certifiedKey(t, s, liar)
	loss := ledger.Loss{
		Vault: s.vault, Charter: s.charter.CID(), Operator: liar.Operator, Node: liar.Node, Vote: liar.Vote, Next: asked,
		Clock: ledger.Millis(s.options.Now()),
	}
	m.meets(t, s, liar, func(truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
		return amnesiac{falseMember{Member: truth, key: key}, certified, loss}
	})
	for key, want := range map[ident.PublicKey]error{asked: nil, other: errOtherKey} {
		liar.Vote = key
		if _, err := s.lossOf(t.Context(), liar); !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
}
