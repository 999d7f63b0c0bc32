package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
)

// repetition is the result of independent one-year histories of one stratum.
type repetition struct {
	// reach[i] is the share of segments that lacked at least i shards at some time.
	// The last element is the share that was lost.
	reach []float64
	years int
	hurt  int // years in which any segment was lost
}

// estimate simulates every stratum Runs times and weights the results by the strata's
// probabilities.
func (r *Report) estimate(ctx context.Context, c *Config) error {
	kinds := strata(c)
	found := make([][]repetition, len(kinds))
	for i := range found {
		found[i] = make([]repetition, c.Runs)
	}
	err := sideBySide(ctx, c.Runs, func(ctx context.Context, run int) (err error) {
		for i, s := range kinds {
			if found[i][run], err = repeat(ctx, c, s, generator(c.Seed, stream(causeStream, run, i))); err != nil {
				return err
			}
		}
		return nil
	}, func(done int) { c.Progress(fmt.Sprintf("%d of %d repetitions of each cause", done, c.Runs)) })
	if err != nil {
		return err
	}
	for i, s := range kinds {
		r.Causes = append(r.Causes, cause(s, found[i]))
	}
	// Independent losses are usually too rare to observe. The formula replaces the bound
	// if its premises hold: one shard per operator, and lost nodes are replaced.
	applies := r.Formula > 0 && c.operatorsOf(0) >= c.Code.N && c.Replace > 0
	if loss := &r.Causes[0].Loss; applies && loss.Estimate == 0 && r.Formula < loss.High {
		*loss = Interval{r.Formula, r.Formula, r.Formula, Closed}
	}
	slices.Reverse(r.Causes) // common causes first
	r.Annual = sum(r.Causes)
	return nil
}

// repeat simulates the first year of many new vaults under the shocks of one stratum.
// Large vaults get fewer years, which bounds the running time.
func repeat(ctx context.Context, c *Config, s stratum, rng *rand.Rand) (repetition, error) {
	r := repetition{reach: make([]float64, c.Code.N-c.Code.K+2), years: max(10, min(400, 8_000/c.nodesIn(0)))}
	for range r.years {
		w, err := begin(c, 0, rng)
		if err != nil {
			return r, err
		}
		w.expect(s.draw(rng))
		if err := w.run(ctx, year); err != nil {
			return r, err
		}
		r.hurt += min(w.tally.lost, 1)
		for _, segment := range w.state {
			for i := range min(segment.worst+1, len(r.reach)) {
				r.reach[i]++
			}
		}
	}
	for i := range r.reach {
		r.reach[i] /= float64(r.years * c.Segments)
	}
	return r, nil
}

// cause summarises the repetitions of one stratum. If fewer than half of them saw a
// loss, the result is an upper bound: that of the probability of any loss in a vault.
func cause(s stratum, all []repetition) Cause {
	c := Cause{Name: s.name, Chance: s.chance}
	var mean Interval
	for level := range all[0].reach {
		var shares []float64
		for _, r := range all {
			shares = append(shares, r.reach[level])
		}
		mean = Mean(shares)
		c.Steps = append(c.Steps, mean.Estimate)
	}
	var years, hurt, withLoss int
	for _, r := range all {
		years += r.years
		hurt += r.hurt
		withLoss += min(r.hurt, 1)
	}
	c.Loss = Interval{mean.Low, mean.Estimate, min(mean.High, 1), Spread}
	if 2*withLoss < len(all) {
		c.Loss = Interval{0, mean.Estimate, Share(hurt, years).High, Beyond}
	}
	return c
}
