//go:build slow

package friend

import (
	"fmt"
	"testing"

	"holdfast/internal/ident"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/reach"
)

func (m *machine) at(text string) []reach.Endpoint {
	at, err := reach.ParseEndpoint(text)
	m.must(err)
	return []reach.Endpoint{at}
}

func (m *machine) report(r friendrpc.Report) {
	_, err := m.hear(m.space.ID, r, nil)
	m.must(err)
}

func TestCallsFollowTheWriteKeyAndAreMissed(t *testing.T) {
	m, key, annas := newMachine(t), ident.NewPrivateKey([ident.SeedSize]byte{1}), reach.OpenBook(t.TempDir())
	m.must(m.ChangeSpace(m.space.ID, func(s *Space) error {
		s.Calls, s.Rights.Writer = m.at("old.example:1"), friendrpc.Holder(key.Public())
		return nil
	}))
	role := reach.OwnerOf("a")
	m.must(annas.Publish(role, key, m.at("new.example:1")))
	m.report(friendrpc.Report{Cards: annas.Own(role), Patience: 3 * day})
	if got := fmt.Sprint(m.calls()); got != "[old.example:1 new.example:1]" {
		t.Errorf("it calls %s", got)
	}
	m.wait(3 * day)
	m.wantConcerns(nil)
	m.wait(day)
	m.wantConcerns(nil, KindUnanswered)
	m.must(m.put(m.boot()))
	m.wantConcerns(nil)
	_, err := m.Line(m.space.ID, invitation.Keep, m.at("ben.example:1"))
	if got := fmt.Sprint(m.calls()); err != nil || got != "[old.example:1]" {
		t.Errorf("after a new line it calls %s: %v", got, err)
	}
}

func TestTheFriendLearnsOfABackupThatWasNotSent(t *testing.T) {
	m := newMachine(t)
	m.report(friendrpc.Report{Wants: 2 << 20})
	m.wantConcerns(nil, KindFull)
	m.must(m.SetOffer(m.space.ID, 3<<20))
	m.wantConcerns(nil)
}
