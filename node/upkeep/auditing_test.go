//go:build slow

package upkeep

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/node/audit"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/p2p"
)

// The certificate that this node checks its own inventory by is the one that it shows,
// which can be renewed while it runs.
func TestOwnCertificateIsTheNewest(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	orders := nodetest.PolicyIn(t, dir, nodeconfig.Config{}, ledgertest.Start)
	a := &Auditor{AuditorConfig: AuditorConfig{Node: orders.Certificate().Node, Policy: orders}}
	for serial := int64(2); serial < 5; serial++ {
		_, err := identity.Recertify(dir, ledgertest.Key("operator"), "example", ledgertest.Start)
		must(t, err)
		must(t, orders.Reload(t.Context()))
		if got, err := a.Certificate(t.Context(), a.Node); err != nil || got.Serial != serial {
			t.Errorf("%+v, %v", got, err)
		}
	}
}

// Vaults are listed, each with its own error, if it has one, and none for others; without
// a volume there is an error, so that nobody takes it for none.
func TestVaultsToAudit(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	_, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed)
	must(t, err)
	second, err := ledger.SignCharter(b.Vault.Owner, b.Vault.Draft("another vault"))
	must(t, err)
	_, err = b.Ledgers.Accept(t.Context(), second)
	must(t, err)
	a := &Auditor{AuditorConfig: AuditorConfig{Volume: b.Volume, Node: b.Keys.Cert.Node, Shelf: b.Shelf}}
	all := b.Stores().Member.All()
	list := func() (vaults []audit.Vault, errs []error) {
		for v, err := range a.some(all)(t.Context()) {
			if err != nil {
				errs = append(errs, err)
			} else {
				vaults = append(vaults, v)
			}
		}
		return vaults, errs
	}
	if vaults, errs := list(); len(errs) != 0 || len(vaults) != 2 || vaults[0].Members != 4 {
		t.Errorf("%+v, %v", vaults, errs)
	}
	if known := a.audited(b.Stores(), append(all, ident.CID{})); !known[all[0]] || !known[all[1]] || !known[ident.CID{}] {
		t.Errorf("what is found of a vault that is audited, or cannot be read, is forgotten: %v", known)
	}
	a.Node = ident.PublicKey{9}
	if known := a.audited(b.Stores(), all); known[all[0]] || known[all[1]] {
		t.Errorf("vaults of others are kept: %v", known)
	}
	if vaults, errs := list(); len(errs) != 0 || len(vaults) != 0 {
		t.Errorf("of no member: %+v, %v", vaults, errs)
	}
	b.Wipe()
	if vaults, errs := list(); len(errs) != 1 || len(vaults) != 0 {
		t.Errorf("without a volume: %+v, %v", vaults, errs)
	}
}

// A record may be from a drain that was called off long ago.
func TestOldRecordDrainsNoHolder(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	vault, node := b.Vault.ID(), b.Vault.Members[1].Node.Public()
	board := b.Stores().Board
	board.Transfer(node, true) // these two make it a holder that the board knows
	must(t, board.Lost(vault, node, custody.Shard{Segment: ident.SumDagCBOR([]byte("any"))}))
	a := &Auditor{AuditorConfig: AuditorConfig{Volume: b.Volume, Policy: nodetest.Policy(t, nodeconfig.Config{}, b.Clock.Now)}}
	state := func(n p2p.Node) ledger.HolderState {
		n.Certificate.Node = node
		a.Observe(t.Context(), []p2p.Node{n})
		h, _ := board.Holder(vault, node)
		return h.State
	}
	if got := state(p2p.Node{State: p2p.Draining}); got != ledger.HolderOK {
		t.Errorf("%s by its record", got)
	}
	if got := state(p2p.Node{State: p2p.Draining, Seen: b.Clock.Now()}); got != ledger.HolderDraining {
		t.Errorf("%s by its own word", got)
	}
	if got := state(p2p.Node{State: p2p.Away, Until: b.Clock.Now().Add(time.Hour)}); got != ledger.HolderAway {
		t.Errorf("%s by the record of an absence", got)
	}
}
