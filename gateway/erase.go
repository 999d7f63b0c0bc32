package gateway

import (
	"context"
	"encoding/json"

	"holdfast/gateway/bucketpast"
	"holdfast/gateway/bucketvault"
)

// Erasing asks that no later commit keeps deleted content.
type Erasing struct{ DryRun bool }

// Erase writes its bucketpast.Erasure to Output as one line of JSON, before it copies anything.
func Erase() Task[Erasing, struct{}] {
	run := func(ctx context.Context, s *bucketvault.Store, e Erasing, streams Streams) (struct{}, error) {
		plan, err := bucketpast.Of(s).PlanErasure(ctx)
		if err == nil {
			err = json.NewEncoder(streams.Output).Encode(plan)
		}
		if err == nil && !e.DryRun {
			err = s.Erase(ctx, plan.Erasure)
		}
		return struct{}{}, err
	}
	return Task[Erasing, struct{}]{Name: "erase", Writes: true, Run: run}
}
