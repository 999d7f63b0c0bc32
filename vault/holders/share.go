package holders

import "holdfast/erasure"

// MinShards returns how many shards of a segment a commit needs so that k are left
// after any max(f, 1) operators are gone. It is what members ask for, and SafeMargin.
func (s *Selector) MinShards() int { return s.MinShardsOf(s.Charter().Coded()) }

// MinShardsOf is enough for a segment of another code.
func (s *Selector) MinShardsOf(code erasure.Code) int {
	return min(code.N, code.K+s.shareOf(code)*s.Charter().Away())
}

// Share is how many shards of one segment one operator holds at most.
func (s *Selector) Share() int { return s.shareOf(s.Charter().Coded()) }

func (s *Selector) shareOf(code erasure.Code) int {
	n := max(1, s.Charter().Operators())
	return min((code.N+n-1)/n, code.N-code.K)
}

// leastOperators is how many operators have to be there to hold enough shards.
func (s *Selector) leastOperators() int {
	return (s.MinShards() + s.Share() - 1) / s.Share()
}
