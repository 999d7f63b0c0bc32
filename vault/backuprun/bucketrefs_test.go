//go:build slow

package backuprun

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

func TestFitLanesFillsOnlyReferableGaps(t *testing.T) {
	a, b := ident.PublicKey{1}, ident.PublicKey{2}
	all := ledger.Spans{{First: 0, Count: 100}}
	referable := ledger.Numbers{a: all.Minus(ledger.NewSpans(1)), b: all}
	for most, want := range map[int]ledger.Numbers{
		6: {a: ledger.NewSpans(0, 2, 5), b: ledger.NewSpans(0, 4, 6)},
		4: {a: ledger.NewSpans(0, 2, 3, 4, 5), b: ledger.NewSpans(0, 4, 5, 6)},
		1: {a: ledger.NewSpans(0, 2, 3, 4, 5), b: all.First(7)},
	} {
		needed := ledger.Numbers{a: ledger.NewSpans(0, 2, 5), b: ledger.NewSpans(0, 4, 6)}
		fitLanes(needed, most, func(lane ident.PublicKey) ledger.Spans { return referable[lane] })
		for lane, numbers := range want {
			if !needed[lane].Holds(numbers) || !numbers.Holds(needed[lane]) {
				t.Errorf("at most %d runs: lane %d has %v, want %v", most, lane[0], needed[lane], numbers)
			}
		}
	}
}
