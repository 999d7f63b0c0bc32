package verify

import (
	"slices"

	"holdfast/ledger"
	"holdfast/offsite/branch"
	"holdfast/offsite/layout"
)

// InAnyBranch is LedgerFile for a copy that may have several histories. It also accepts a void entry.
func InAnyBranch(charters *branch.Charters, o layout.Object, content []byte) bool {
	if o.Kind == layout.Entry {
		_, _, ok := charters.Certified(o.ID, content)
		return ok
	}
	return slices.ContainsFunc(charters.Chains(), func(chain ledger.Chain) bool { return LedgerFile(chain, o, content) })
}
