package peers

import (
	"context"
	"time"
)

const (
	smallNetwork  = 32 // other nodes; so few are all greeted each time
	spotCheckSize = 16
	sampleLife    = time.Hour       // how long spot checks can stand in for a whole sample
	skewTolerance = 2 * time.Second // by which a spot check may differ from the sample
)

// spotCheck reports whether a few nodes confirm the last sample. It changes no result: so few
// are too easily outvoted to decide what time it is.
//
// SPEC: If more than 32 answered, it greets only 16 for the next hour, unless half of these are silent or
// their clocks differ from the last result by more than two seconds.
func (n *Neighbours) spotCheck(ctx context.Context) bool {
	count, known := n.Seen()
	if count <= smallNetwork || time.Since(n.sampled) >= sampleLife {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, lookLimit)
	defer cancel()
	nodes, err := n.nodes(ctx, spotCheckSize)
	skew, _ := agreedSkew(nodes)
	return err == nil && len(nodes) > spotCheckSize/2 && (skew-known).Abs() <= skewTolerance
}
