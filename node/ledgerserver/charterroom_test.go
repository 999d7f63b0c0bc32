package ledgerserver_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/nodetest"
	"holdfast/p2p/ledgerrpc"
)

// The charters of one network's vaults are bounded, also if it hands them on, and bind no other network.
func TestOneNetworkFillsNoMemoryWithCharters(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	v, owner := b.Vault, b.Vault.OwnerLane()
	second := b.Edited(func(c *ledger.Charter) { c.Trash++ })
	_, shown := b.Device("device", ledger.Full)
	_, err := b.Ledgers.Accept(t.Context(), shown.Charter)
	must(t, err)
	succeed := func() func() error {
		l := v.Succeed(owner, v.Next(func(c *ledger.Charter) { c.Trash++ }), false)
		encoded, err := l.Encode()
		must(t, err)
		return func() error { return b.Ledgers.Adopt(t.Context(), v.ID(), encoded, l.Body) }
	}
	known, next := succeed(), succeed()
	must(t, known())

	b.Ledgers.MaxCharterBytes = 3 * len(second.Object)
	must(t, known())
	must(t, b.Stores().Book.SetUser(v.ID(), func() string { return "203.0.113.0/24" }))
	if err := next(); !errors.Is(err, ledgerrpc.ErrFull) {
		t.Errorf("one more succession: %v", err)
	}
	if _, err := b.Ledgers.Accept(t.Context(), second); !errors.Is(err, ledgerrpc.ErrFull) {
		t.Errorf("one more vault: %v", err)
	}
	b.Ledgers.Source = func(ident.PublicKey) string { return "198.51.100.0/24" }
	if _, err := b.Ledgers.Accept(t.Context(), second); errors.Is(err, ledgerrpc.ErrFull) {
		t.Errorf("a vault of another network: %v", err)
	}
}
