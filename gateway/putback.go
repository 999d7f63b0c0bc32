package gateway

import (
	"context"

	"holdfast/bucket/locked"
	"holdfast/bucket/table"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/ident"
)

// PutBack returns locked versions to their bucket.
func PutBack() Task[locked.Selection, PutBackResult] { return puttingBack("put-back", true) }

// PlanPutBack says what PutBack would change.
func PlanPutBack() Task[locked.Selection, PutBackResult] { return puttingBack("plan-put-back", false) }

// PutBackResult is the result of PutBack and PlanPutBack.
type PutBackResult struct {
	locked.Outcome
	Complete bool // every hold could be read
}

func puttingBack(name string, writes bool) Task[locked.Selection, PutBackResult] {
	run := func(ctx context.Context, s *bucketvault.Store, chosen locked.Selection, _ Streams) (out PutBackResult, err error) {
		kept, err := s.Vault.Holds(ctx)
		if err != nil {
			return out, err
		}
		held := func(commit ident.CID) bool { _, ok := kept[commit]; return ok }
		set, err := locked.Open(ctx, locked.Config{Commits: s.Vault, Present: s, Held: held, Now: s.Vault.Now()})
		if err != nil {
			return out, err
		}
		defer set.Close()
		var store table.Store
		if writes {
			store = s
		}
		out.Complete = set.Doubt == nil
		out.Outcome, err = set.PutBack(ctx, store, chosen)
		return out, err
	}
	return Task[locked.Selection, PutBackResult]{Name: name, Writes: writes, Run: run}
}
