//go:build slow

package charters

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica"
)

// Of the members that have lost their votes, those that give no new key are named; others
// that are silent are not.
func TestRenewalOf(t *testing.T) {
	key := func(i byte) ident.PublicKey { return ident.NewPrivateKey([32]byte{i}).Public() }
	answers := []poll.Answer[ident.PublicKey]{
		{Member: ledger.Member{Operator: key(1)}}, {Member: ledger.Member{Operator: key(2)}, Err: errors.New("full")},
		{Member: ledger.Member{Operator: key(3)}, Err: errors.New("silent")},
	}
	one, two := replica.LostMember{Operator: key(1)}, replica.LostMember{Operator: key(2)}
	for what, c := range map[string]struct {
		lost          []replica.LostMember
		before, after error
	}{
		"none": {nil, nil, nil}, "one is back": {[]replica.LostMember{one}, nil, nil},
		"one of two": {[]replica.LostMember{one, two}, nil, ErrNotRenewed}, "none of one": {[]replica.LostMember{two}, ErrNoneRenewed, ErrNotRenewed},
	} {
		r := renewalOf(c.lost, answers)
		if !errors.Is(r.before(), c.before) || !errors.Is(r.after(), c.after) {
			t.Errorf("%s: %v, %v", what, r.before(), r.after())
		}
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
		answers := make([]poll.Answer[OwnKey], len(members))
		for i := range answers {
			answers[i] = poll.Answer[OwnKey]{Member: members[i], Value: OwnKey{Vote: key(c.gives[i])}}
		}
		RefuseTaken(members, answers, []int{0, 1, 2}, func(m ledger.Member) bool { return c.needs >= 0 && m == members[c.needs] })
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
		answers := make([]poll.Answer[OwnKey], len(members))
		for j := range answers {
			answers[j].Value.Vote = ident.NewPrivateKey([32]byte{7}).Public()
		}
		RefuseTaken(members, answers, order, func(ledger.Member) bool { return true })
		if answers[i].Err != nil || answers[1-i].Err == nil {
			t.Errorf("%v: %v, %v", order, answers[0].Err, answers[1].Err)
		}
	}
}
