package tablestore

import (
	"bytes"
	"context"
	"slices"

	"holdfast/bucket/table"
)

// This file holds the rule of which chunks of a run can have the keys of some ranges.

// interval is the chunks of a run from one index up to, but without, another.
type interval struct {
	from, to  int
	low, high []byte // its keys are at least low, and below high; nil is no limit
}

func (v interval) middle() int { return (v.from + v.to) / 2 }

// meets reports whether some key of an interval can be in the ranges.
func (k keyRanges) meets(v interval) bool {
	next, _ := slices.BinarySearchFunc(k, v.low, bytes.Compare)
	boundInside := next < len(k) && (v.high == nil || bytes.Compare(k[next], v.high) < 0)
	return boundInside || k.has(v.low)
}

// covers reports whether all keys of an interval are in one range.
func (k keyRanges) covers(v interval) bool { return k.has(v.low[:sharedLength(v.low, v.high)]) }

// find returns the ascending indexes of the chunks that have to be read. It halves all open intervals in one step, so
// that further ranges add few round trips.
func (s *runSource) find(ctx context.Context, c *content, ranges keyRanges) (found []int, err error) {
	for open := []interval{{to: len(s.chunks)}}; len(open) > 0; {
		var unclear []interval
		for _, v := range open {
			switch {
			case !ranges.meets(v):
			case s.sorted && v.to-v.from > 1 && !ranges.covers(v):
				unclear = append(unclear, v)
			default:
				for i := v.from; i < v.to; i++ {
					found = append(found, i)
				}
			}
		}
		if open, err = s.halve(ctx, c, unclear); err != nil {
			return nil, err
		}
	}
	slices.Sort(found)
	return found, nil
}

// halve cuts each interval at the bound before its middle chunk. Without bounds it reads that chunk's first key.
func (s *runSource) halve(ctx context.Context, c *content, all []interval) (halves []interval, err error) {
	split := func(v interval, at []byte) {
		halves = append(halves, interval{v.from, v.middle(), v.low, at}, interval{v.middle(), v.to, at, v.high})
	}
	var middles []table.Chunk
	for _, v := range all {
		if s.bounds != nil {
			split(v, s.bounds[v.middle()-1])
		} else {
			middles = append(middles, s.chunks[v.middle()])
		}
	}
	err = c.Read(ctx, middles, func(i int, plain []byte) error {
		p := parser{rest: plain}
		first := p.change(0)
		if p.failed {
			return ErrMalformed
		}
		split(all[i], bytes.Clone(first.Key))
		return nil
	})
	return halves, err
}
