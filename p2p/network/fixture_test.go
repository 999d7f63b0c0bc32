package network

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

var epoch = time.Unix(1_800_000_000, 0)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func keyOf(name string) ident.PrivateKey {
	return ident.NewPrivateKey(ident.SumRaw([]byte(name)).Hash())
}

// shop is an operator with one node.
type shop struct {
	Speaker
	cert ident.Signed
	pass ident.PrivateKey
}

func newShop(name string) shop { return newNode(name, name, name) }

func newNode(operator, node, name string) shop {
	o, n := keyOf("operator "+operator), keyOf("node "+node)
	cert := must(ledger.SignNodeCertificate(o, ledger.NodeCertificate{
		Network: "high-street", Name: name, Zone: name, Node: n.Public(), Vote: keyOf("vote " + node).Public(), Serial: 1, Issued: 1, Expires: 2,
	}))
	return shop{Speaker{o.Public(), n}, cert, keyOf("pass " + node)}
}

func (s shop) admit(l *List, other shop) *List {
	return must(l.Admit(s.Speaker, must(SignOperatorRequest(l.ID(), other.Node, other.cert, other.pass.Public())), 0, epoch))
}

func (s shop) admitMerchant(l *List, name string, quota int64) *List {
	return must(l.Admit(s.Speaker, must(SignMerchantRequest(l.ID(), keyOf(name), name)), quota, epoch))
}

// street is a network whose founder has admitted all others.
func street(names ...string) (*List, []shop) {
	shops := []shop{newShop(names[0])}
	l := must(Found(shops[0].Node, shops[0].cert, shops[0].pass.Public(), epoch))
	for _, name := range names[1:] {
		shops = append(shops, newShop(name))
		l = shops[0].admit(l, shops[len(shops)-1])
	}
	return l, shops
}

func voted(l *List, target ident.PublicKey, voters ...shop) *List {
	for _, s := range voters {
		l = must(l.Vote(s.Speaker, target, true))
	}
	return l
}

// heard is a round that has asked all nodes, of which some have answered.
func heard(l *List, answered ...shop) Round {
	round := Round{}
	for _, node := range l.Nodes() {
		round[node] = false
	}
	for _, s := range answered {
		round[s.Node.Public()] = true
	}
	return round
}

func wantState(t *testing.T, l *List, key ident.PublicKey, want State) {
	t.Helper()
	if p, _ := l.Participant(key); p.State != want {
		t.Errorf("%q is %q, want %q", p.Name, p.State, want)
	}
}
