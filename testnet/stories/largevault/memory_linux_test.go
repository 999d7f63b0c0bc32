//go:build slow

package largevault

import (
	"cmp"
	"testing"

	"holdfast/internal/dev/race"
)

// mostGrowth is how much more memory a row may take at 1 TB than at a tenth of that. The manual allows 26 MiB for
// that step. The rest is for buffers that a small vault does not fill, and for garbage.
const mostGrowth = 64 << 20

// Every row keeps the memory budget at 1 TB, and none holds much for each segment, chunk or object of the copy.
func TestMemoryDoesNotGrowWithTheVault(t *testing.T) {
	race.Skip(t, race.Sequential)
	dir := cmp.Or(*keptIn, t.TempDir())
	small, large := siteIn(dir, 0.1), siteIn(dir, 1)
	small.every, large.every = 30, 30
	small.build(t)
	large.build(t)
	allowed := map[string]int64{}
	small.visit(t, *program, func(r *run) {
		for _, row := range ownRows() {
			allowed[row.name] = min(row.measure(r)[0].memory+mostGrowth, large.budget())
		}
	})
	large.visit(t, *program, func(r *run) {
		for _, row := range ownRows() {
			if used := leastMemory(r, row, allowed[row.name]); used > allowed[row.name] {
				t.Errorf("%s takes %d MiB at 1 TB, want at most %d", row.name, used>>20, allowed[row.name]>>20)
			}
		}
	})
}

// leastMemory repeats a row that takes more than enough, with a store that has just started. A collector that is
// starved of CPU time only ever adds to a peak.
func leastMemory(r *run, row row, enough int64) int64 {
	const tries = 3
	least := row.measure(r)[0].memory
	for try := 1; try < tries && least > enough; try++ {
		r.stopStore()
		least = min(least, row.measure(r)[0].memory)
	}
	r.t.Logf("%s: %d of %d MiB", row.name, least>>20, enough>>20)
	return least
}
