//go:build slow

package backuprun

import (
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/replicatest"
)

// A segment is judged by its own code, also after the vault's was changed: one that is whole makes
// no backup thin, night after night, and one that lacks too much does.
func TestDurabilityOfAnEarlierCode(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	for _, c := range []struct {
		was, is erasure.Code
		missing int
		want    Outcome
	}{
		{erasure.Code{K: 2, N: 4}, erasure.Code{K: 4, N: 8}, 0, OutcomeDone},
		{erasure.Code{K: 1, N: 3}, erasure.Code{K: 4, N: 8}, 0, OutcomeDone},
		{erasure.Code{K: 2, N: 4}, erasure.Code{K: 4, N: 8}, 1, OutcomeThin},
		{erasure.Code{K: 4, N: 8}, erasure.Code{K: 2, N: 4}, 0, OutcomeDone},
		{erasure.Code{K: 4, N: 8}, erasure.Code{K: 2, N: 4}, 2, OutcomeAway},
		{erasure.Code{K: 4, N: 8}, erasure.Code{K: 2, N: 4}, 4, OutcomeThin},
		{erasure.Code{K: 4, N: 8}, erasure.Code{K: 4, N: 8}, 2, OutcomeAway},
		{erasure.Code{K: 4, N: 8}, erasure.Code{K: 4, N: 8}, 3, OutcomeThin},
	} {
		rep := &replica.Replica{Index: index.Mem(ident.PublicKey{}), History: history.New(t.TempDir())}
		m := margins{marginsSession: sessionOf(vault.Over(rep))}
		replicatest.Alter(rep, func(ch *ledger.Charter) { ch.Code = ledger.Code(c.is) })
		for i := range 8 { // f is 2
			replicatest.Alter(rep, func(ch *ledger.Charter) {
				ch.Members = append(ch.Members, ledger.Member{Operator: ident.PublicKey{byte(i + 1)}})
			})
		}
		d := erasure.Descriptor{V: 1, K: uint64(c.was.K), N: uint64(c.was.N), Size: 1}
		nodes := make([]ident.PublicKey, c.was.N)
		for i := range nodes {
			d.Shards = append(d.Shards, ident.SumRaw([]byte{0}))
			if i >= c.missing {
				nodes[i] = ident.PublicKey{byte(i + 1)}
			}
		}
		m.reused = []index.Segment{{CID: d.CID(), Descriptor: d.Encode(), Nodes: nodes}}
		r := Result{Durability: m.durability(&round{}, object.Commit{}, nil)}
		if got := r.Outcome(); got != c.want {
			t.Errorf("%d of %v are missing, and the vault has %v: %s, want %s: %+v", c.missing, c.was, c.is, got, c.want, r.Durability)
		}
	}
}
