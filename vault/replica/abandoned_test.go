//go:build slow

package replica

import (
	"context"
	"errors"
	"os"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/vault/replica/history"
)

// oneSuccessor is a member of a vault with two charters.
type oneSuccessor struct {
	ledgerrpc.Successor
	link ledger.Link
}

func (o oneSuccessor) Successions(_ context.Context, _ ident.CID, from int64) ([][]byte, error) {
	if from != 2 {
		return nil, nil
	}
	p, err := o.link.Encode()
	return [][]byte{p}, err
}

// A former quorum has led a new machine to a successor that the owner abandoned before the true one.
func TestAbandonedSuccessorMisleadsNoNewMachine(t *testing.T) {
	r := newRenewed(t, 1)
	abandoned := r.former.Succeed(r.former.OwnerLane(), r.former.Next(func(c *ledger.Charter) { c.Created-- }), false)
	s := r.open()
	defer r.close(s)
	inside := pipenet.New()
	var nodes []ident.PublicKey
	for i, link := range []ledger.Link{abandoned, r.change} {
		at := inside.Host(s.charter.Members[i].Node)
		defer at.Close()
		ledgerrpc.Serve(at, ledgerrpc.Config{Successor: oneSuccessor{link: link}, Admit: func(context.Context, ledgerrpc.Request) error { return nil }})
		nodes = append(nodes, at.Key())
	}
	s.LedgerClient.Close()
	s.LedgerClient = ledgerrpc.NewClient(inside.Host(s.Device()), ledgerrpc.Limits{})
	if err := s.followNodes(t.Context(), nodes[:1], huntLimit); err != nil || s.charter.CID() != r.former.Charter.CID() {
		t.Fatalf("it has not followed the former members: %v", err)
	}
	if err := s.followLongest(t.Context(), nodes); err != nil {
		t.Fatal(err)
	}
	saved, err := readChain(s.History.Dir, r.vault.Signed)
	if want := r.vault.Charter.CID(); err != nil || s.charter.CID() != want || saved.Current().CID() != want {
		t.Errorf("it keeps to the abandoned successor: %v", err)
	}
}

// A former quorum with the owner's key shows a later rival to a machine that has lost its entries.
func TestLostCacheLeavesNoVerifiedChain(t *testing.T) {
	r := newRenewed(t, 1)
	rival := r.former.Succeed(r.former.OwnerLane(), r.former.Next(func(c *ledger.Charter) { c.Created++ }), false)
	s := r.open()
	defer r.close(s)
	seen, err := ledger.VerifyEntry(r.change.Entry)
	if err == nil {
		err = errors.Join(os.MkdirAll(s.Home.VaultDir(s.Name()), 0o700), rememberFinal(s.Home, s.Name(), seen))
	}
	if err == nil { // the entry has arrived after its proof
		_, err = rememberHeads(s.Home, s.Name(), map[ident.PublicKey]history.Link{seen.Lane: {CID: seen.CID(), Entry: seen}}, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	inside := pipenet.New()
	var nodes []ident.PublicKey
	for i, link := range []ledger.Link{r.change, rival} {
		at := inside.Host(s.charter.Members[i].Node)
		defer at.Close()
		ledgerrpc.Serve(at, ledgerrpc.Config{
			Reader: oneLane{links: []ledger.Link{link}}, Successor: oneSuccessor{link: link},
			Admit: func(context.Context, ledgerrpc.Request) error { return nil },
		})
		nodes = append(nodes, at.Key())
	}
	s.LedgerClient.Close()
	s.LedgerClient = ledgerrpc.NewClient(inside.Host(s.Device()), ledgerrpc.Limits{})
	err = errors.Join(s.followNodes(t.Context(), nodes[:1], huntLimit), s.followLongest(t.Context(), nodes))
	if err != nil || s.charter.CID() != r.vault.Charter.CID() {
		t.Errorf("it has left the true chain: %v", err)
	}
}

// A former quorum shows a new machine only the proof of an abandoned successor, and its body when all nodes are asked.
func TestProofAloneBindsNoNewMachine(t *testing.T) {
	r := newRenewed(t, 1)
	abandoned := r.former.Succeed(r.former.OwnerLane(), r.former.Next(func(c *ledger.Charter) { c.Created-- }), false)
	proof := abandoned
	proof.Body = nil
	s := r.open()
	defer r.close(s)
	if err := os.MkdirAll(s.Home.VaultDir(s.Name()), 0o700); err != nil {
		t.Fatal(err)
	}
	inside := pipenet.New()
	var nodes []ident.PublicKey
	for i, link := range []ledger.Link{proof, abandoned, r.change} {
		at := inside.Host(s.charter.Members[i].Node)
		defer at.Close()
		ledgerrpc.Serve(at, ledgerrpc.Config{
			Reader: oneLane{links: []ledger.Link{link}}, Successor: oneSuccessor{link: link},
			Admit: func(context.Context, ledgerrpc.Request) error { return nil },
		})
		nodes = append(nodes, at.Key())
	}
	s.LedgerClient.Close()
	s.LedgerClient = ledgerrpc.NewClient(inside.Host(s.Device()), ledgerrpc.Limits{})
	if err := s.followNodes(t.Context(), nodes[:1], huntLimit); err != nil || s.CheckCharter() == nil {
		t.Fatalf("it has not taken the proof: %v", err)
	}
	err := errors.Join(s.followNodes(t.Context(), nodes[1:2], huntLimit), s.followLongest(t.Context(), nodes))
	if err != nil || s.charter.CID() != r.vault.Charter.CID() {
		t.Errorf("it keeps to the abandoned successor: %v", err)
	}
}
