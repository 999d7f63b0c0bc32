package ledger

import (
	"errors"
	"slices"
	"testing"
	"time"
)

type chainView struct {
	SuccessionView
	chain Chain
}

func (v chainView) Chain() Chain             { return v.chain }
func (chainView) Passed(Charter, bool) error { return nil }

func TestLastCharterIsNotFrozen(t *testing.T) {
	ch := Charter{Members: make([]Member, 4)}
	for _, n := range []int{MaxCharters - 1, MaxCharters} {
		chain := Chain{slices.Repeat([]step{{charter: ch, operators: 4, base: newBase(ch), marked: newBase(ch)}}, n)}
		if err := CheckFreeze(chainView{chain: chain}, ch, time.Time{}); errors.Is(err, ErrTooLarge) != (n == MaxCharters) {
			t.Errorf("%d charters: %v", n, err)
		}
	}
}
