package tablestore_test

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"

	"holdfast/bucket/tablestore/memvault"
)

// The old content is in an open log, in one that awaits its row, or in one that has a row.
func TestARewindPassesACommitThatTheLedgerHolds(t *testing.T) {
	for commits := range 3 {
		t.Run(fmt.Sprint("after commits: ", commits), func(t *testing.T) {
			inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
				g, o := start(t, v, 1), objects{}
				o.put(g, "a", 100_000)
				good := o.now()
				for range commits {
					g.commit()
				}
				gate := make(chan struct{})
				g.client.Intercept(func(method string, _ bool) error {
					if method == "Commit" {
						<-gate
					}
					return nil
				})
				var committing sync.WaitGroup
				committing.Go(func() { g.commit() })
				synctest.Wait()
				place := chunksOf(t, g, "a")[0]
				o.remove(g, "a")
				o.rewind(g, "a", good)
				close(gate)
				if committing.Wait(); chunksOf(t, g, "a")[0] != place {
					t.Error("the content was copied")
				}
				o.outliveExpiry(g, v)
			})
		})
	}
}

// The commit has dropped the log of the old content, so the rewind needs the ledger.
func TestARewindPassesACommitThatWritesARun(t *testing.T) {
	for commits := range 3 {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			g, o := start(t, v, 1), objects{}
			o.grow(g, "b", 1<<20)
			g.commit()
			o.put(g, "a", 100_000)
			good := o.now()
			g.commitLogs()
			o.remove(g, "a")
			for range commits {
				g.commit()
			}
			o.put(g, "c", 10)
			before, passed := len(v.Entries()), false
			err := g.CommitPausingInRun(t.Context(), func() {
				o.rewind(g, "a", good)
				made := v.Entries()[before:]
				passed = len(made) == 1 && made[0].Aside
			})
			if err != nil || !passed {
				t.Fatalf("the rewind has passed the commit: %v; %v", passed, err)
			}
			o.outliveExpiry(g, v)
		})
	}
}

// outliveExpiry checks the objects after a crash, when all commits but the newest have gone.
func (o objects) outliveExpiry(g *gateway, v *memvault.Vault) {
	g.t.Helper()
	g.hasHadNoTrouble()
	g.kill()
	keepOnlyNewest(v)
	g = start(g.t, v, 1)
	for range 2 {
		g.commit()
		keepOnlyNewest(v)
		o.areInVault(g.t, v)
	}
}
