//go:build slow

package policy

import (
	"errors"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network"
)

type fixedList struct{ list *network.List }

func (f fixedList) List() *network.List { return f.list }
func (fixedList) Err() error            { return nil }

// participant is an operator with one node.
type participant struct {
	network.Speaker
	cert ident.Signed
	pass ident.PublicKey
}

func newParticipant(t *testing.T, name string) participant {
	key := func(role string) ident.PrivateKey {
		return ident.NewPrivateKey(ident.SumRaw([]byte(role + name)).Hash())
	}
	cert, err := ledger.SignNodeCertificate(key("operator"), ledger.NodeCertificate{
		Network: "high-street", Name: name, Zone: name, Node: key("node").Public(), Vote: key("vote").Public(), Serial: 1, Issued: 1, Expires: 2,
	})
	if err != nil {
		t.Fatal(err)
	}
	return participant{network.Speaker{Operator: key("operator").Public(), Node: key("node")}, cert, key("pass").Public()}
}

func TestRemovedOperatorLetsNoNodeIn(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	valid := func(l *network.List, err error) *network.List {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	admit := func(l *network.List, by, p participant) *network.List {
		request, err := network.SignOperatorRequest(l.ID(), p.Node, p.cert, p.pass)
		return valid(valid(l, err).Admit(by.Speaker, request, 0, now))
	}
	a, b, gone, invented := newParticipant(t, "a"), newParticipant(t, "b"), newParticipant(t, "gone"), newParticipant(t, "invented")
	l := admit(admit(valid(network.Found(a.Node, a.cert, a.pass, now)), a, b), a, gone)
	backdated := admit(l, gone, invented)
	for _, voter := range []participant{a, b} {
		l = valid(l.Vote(voter.Speaker, gone.Operator, true))
	}
	l = l.Settle(network.Round{a.Node.Public(): true, b.Node.Public(): true, gone.Node.Public(): false})
	l = valid(l.With(backdated.Records()...))

	var o Policy
	o.Follow(fixedList{l})
	greet := func(p participant) error { return o.closed.admit(ledger.NodeCertificate{Operator: p.Operator}) }
	if p, _ := l.Participant(invented.Operator); !p.Void {
		t.Fatalf("%+v is not void", p)
	}
	if err := greet(gone); err != nil {
		t.Error("the removed operator:", err)
	}
	if err := greet(invented); !errors.Is(err, p2p.ErrAdmission) {
		t.Error("an operator that it has admitted since:", err)
	}
	o.NoteNamed(map[ident.PublicKey]bool{invented.Operator: true})
	if err := greet(invented); err != nil {
		t.Error("the same, named in a charter:", err)
	}
}
