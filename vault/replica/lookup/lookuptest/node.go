package lookuptest

import (
	"context"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
)

// Admitting returns the chain of one following vault after its members have admitted some servers, one by one.
// Two calls with other names give rival chains.
func Admitting(names ...string) *ledgertest.Following {
	v := ledgertest.NewFollowingVault("street", 4)
	owner := v.OwnerLane()
	for _, name := range names {
		v.Take(owner, ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{ledgertest.NewMember(name).Server()}})
	}
	return v
}

// First returns the first charter of that vault.
func First() ident.Signed { return Admitting().Signed }

// Node runs the node of ledgertest.NewMember(name) until the test ends, and returns its complete address.
func Node(t testing.TB, name string, chain ledger.Chain) string {
	t.Helper()
	m := ledgertest.NewMember(name)
	cert := m.Describe()
	cert.Issued, cert.Expires = ledger.Millis(time.Now().Add(-time.Hour)), ledger.Millis(time.Now().Add(time.Hour))
	signed, err := ledger.SignNodeCertificate(m.Operator, cert)
	if err != nil {
		t.Fatal(err)
	}
	h, err := p2p.New(t.Context(), p2p.Config{Key: m.Node, Network: cert.Network, Certificate: signed, Listen: []string{"/ip4/127.0.0.1/tcp/0"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.Close() })
	shows := teller{first: First(), chain: chain}
	ledgerrpc.Serve(rpc.Over[p2p.Stream](h), ledgerrpc.Config{Reader: shows, Voter: shows, Successor: shows, Admit: func(context.Context, ledgerrpc.Request) error { return nil }})
	if err := h.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return h.Addrs()[0]
}

type teller struct {
	ledgerrpc.Reader
	ledgerrpc.Voter
	ledgerrpc.Successor
	first ident.Signed
	chain ledger.Chain
}

// Charters implements ledgerrpc.Reader.
func (t teller) Charters(context.Context, ident.CID) ([]ident.Signed, error) {
	return []ident.Signed{t.first}, nil
}

// Successions implements ledgerrpc.Successor.
func (t teller) Successions(_ context.Context, _ ident.CID, from int64) (links [][]byte, _ error) {
	all := t.chain.Successions()
	for _, l := range all[min(int(from)-2, len(all)):] {
		p, err := l.Encode()
		if err != nil {
			return nil, err
		}
		links = append(links, p)
	}
	return links, nil
}

// Adopt takes no charter that a device hands on.
func (teller) Adopt(context.Context, ident.CID, []byte, []byte) error { return ledger.ErrCharter }
