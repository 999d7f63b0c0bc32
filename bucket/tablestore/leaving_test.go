package tablestore_test

import (
	"testing"
	"time"

	"holdfast/bucket/tablestore/memvault"
)

func TestALeavingNodesLogsEndWithTheNextCommit(t *testing.T) {
	for name, nodes := range map[string]int{"it keeps its seat": 4, "a spare node takes its seat": 5} {
		t.Run(name, func(t *testing.T) {
			inVault(t, nodes, func(t *testing.T, v *memvault.Vault) {
				g, o := start(t, v, 1), objects{}
				o.put(g, "before", 3000)
				eventually(t, "the node has a log", func() bool { return len(v.Nodes[1].Uncovered()) > 0 })
				v.Nodes[1].Set(memvault.Leaving)
				o.put(g, "after", 3000)
				time.Sleep(time.Second) // of synthetic time, for its refusal
				g.commit()
				if left := v.Nodes[1].Uncovered(); len(left) > 0 {
					t.Errorf("the leaving node still has %d uncovered logs", len(left))
				}
				v.Nodes[1].Wipe()
				o.areInVault(t, v)
			})
		})
	}
}
