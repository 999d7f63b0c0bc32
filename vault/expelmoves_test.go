//go:build slow

package vault_test

import (
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/vault/charters"
	"holdfast/vault/status"
)

// shardsWith counts the shards that a status ascribes to an operator.
func shardsWith(st status.Status, operator ident.PublicKey) (n int64) {
	for _, h := range st.Holders {
		if h.Operator == operator {
			n += h.Shards
		}
	}
	return n
}

// The shards of a removed operator move to others. Until then status counts them only while it serves them.
func TestShardsLeaveARemovedOperator(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	for name, c := range map[string]struct{ seated, stops bool }{"holder": {}, "member": {seated: true}, "stopped holder": {stops: true}} {
		t.Run(name, func(t *testing.T) {
			n := newNetworkOf(t, 5, quickRepair)
			m := createCoded(t, n, erasure.Code{K: 2, N: 4})
			all := charterInForce(m).Members
			gone, only := all[4], []ident.PublicKey{all[4].Operator}
			if !c.seated {
				m = createOn(t, n, 0, all[0].Operator, all[1].Operator, all[2].Operator, all[3].Operator)
				mustChange(m, charters.Change{Admit: only})
			}
			tree := makeTree(t, 100)
			for seed := uint64(101); !getsShards(m, gone.Operator, tree); seed++ { // placement is drawn
				if tree = makeTree(t, seed); seed == 120 {
					t.Fatal("the operator gets no shards")
				}
			}
			shards := statusOf(m).Report.Shards
			mustChange(m, charters.Change{Expel: only})
			if c.stops {
				breakOperator(t, n, gone.Name)
			}
			statusUntil(m, func(st status.Status) bool {
				left, live := shardsWith(st, gone.Operator), shards
				if c.stops {
					live -= left
				}
				if st.Report.Live != live {
					t.Errorf("%d of %d shards are live, with %d at the removed operator", st.Report.Live, shards, left)
				}
				return left == 0
			})
			if !c.stops {
				breakOperator(t, n, gone.Name)
			}
			if h := healthOf(m, 1); int64(h.Present) != shards || len(h.Bad) > 0 {
				t.Errorf("%d of %d shards verify without it: %v", h.Present, shards, h.Bad)
			}
			m.Restore("latest", tree)
		})
	}
}
