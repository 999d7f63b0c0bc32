package seeded

import (
	"flag"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestSameValues(t *testing.T) {
	var runs [2][]int
	for i := range runs {
		rapid.Check(t, func(t *rapid.T) { runs[i] = append(runs[i], rapid.Int().Draw(t, "n")) })
	}
	if len(runs[0]) < 2 || !slices.Equal(runs[0], runs[1]) {
		t.Errorf("%d and %d values differ", len(runs[0]), len(runs[1]))
	}
}

func TestSeedFollowsTheFlag(t *testing.T) {
	before := Seed(t)
	if before == 0 {
		t.Error("the seed is 0, which lets rapid choose a new one in each run")
	}
	defer flag.Set(flagName, fmt.Sprint(before))
	if err := flag.Set(flagName, "7"); err != nil || Seed(t) != 7 {
		t.Errorf("-%s 7 gives seed %d, %v", flagName, Seed(t), err)
	}
}
