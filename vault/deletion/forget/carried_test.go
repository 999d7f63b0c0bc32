//go:build slow

package forget

import (
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/retention"
	"holdfast/vault/catalog"
)

type hasAll bool

func (hasAll) Covers(string) bool { return true }
func (h hasAll) Has(string) bool  { return bool(h) }

func TestInterruptedCarryingHidesNoLastCopy(t *testing.T) {
	checkpoint := catalog.Snapshot{Info: snapshot.Snapshot{Time: snapshot.Time{100}}}
	carrying := checkpoint
	carrying.Info.Carried = &snapshot.Carried{Unfinished: true}
	got := retention.Policy{Last: 1}.Apply([]retention.Snapshot{
		{Number: 3, Lacks: []string{"/unreadable"}},
		{Number: 2, Partial: true, Began: began(carrying), Content: hasAll(false)},
		{Number: 1, Partial: true, Began: began(checkpoint), Content: hasAll(true)},
	})
	if got[1].Stays() || !got[2].Stays() {
		t.Errorf("the empty checkpoint stays for %q, the last copy for %q", got[1].Reasons, got[2].Reasons)
	}
}
