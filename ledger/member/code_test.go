package member_test

import (
	"bytes"
	"fmt"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// coded returns a snapshot of one segment under a code, with one shard at each of the four members.
func coded(l *ledgertest.Lane, code erasure.Code) ledgertest.Step {
	c := l.Commit(code.String(), 1)
	d := erasure.Descriptor{V: 1, K: uint64(code.K), N: uint64(code.N), Size: 1 << 20}
	for i := range code.N {
		d.Shards = append(d.Shards, ident.SumRaw(fmt.Append(nil, l.Key.Public(), i)))
	}
	rows := append([]byte{0, 1, 2, 3}, bytes.Repeat([]byte{ledger.Nowhere}, code.N-4)...)
	c.Body.Segments[0] = ledger.NewSegment{Descriptor: d.Encode(), Placement: rows}
	c.Holders = l.Vault.Members
	c.Promise(l)
	return l.Finish(c)
}

// A stolen device would pay for four shards, and have the stewards fill every holder with 251 more.
func TestDeviceChoosesNoCode(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	stolen, honest := w.device("stolen"), w.device("honest")
	first := w.vault.Charter.Coded()
	wide := erasure.Code{K: 1, N: erasure.MaxShards}
	_, err := w.propose(0, coded(stolen, wide))
	wantErr(t, err, ledger.ErrPlacement)

	w.succeed(w.vault.Next(func(c *ledger.Charter) { c.Code = ledger.Code{K: 1, N: 4} }), false, 0, 1, 2, 3)
	_, err = w.propose(0, coded(stolen, wide))
	wantErr(t, err, ledger.ErrPlacement)
	w.run(honest, coded(honest, first))
	w.run(honest, coded(honest, w.vault.Charter.Coded()))
}
