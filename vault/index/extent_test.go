package index

import (
	"testing"

	budget "holdfast/internal/system/memory"
	"holdfast/seal"
)

func TestALongRunIsReadPastTheMapping(t *testing.T) {
	x := reopen(t, config(t))
	x.longBlocks.Store(mostLongBlocks)
	chunks := make([]int, (shortRun+1)*rowsInBlock)
	for i := range chunks {
		chunks[i] = i
	}
	must(t, x.AddCommit(cid("entry"), lane(1), cid("meta"), partOf("data", chunks)))
	look := func() (found int, mapped int64) {
		must(t, x.view(func(in tx) {
			r, before := getRuns(in)[0], in.(*boltTx).gets
			c := x.newCursor(in, r)
			for i := 0; i < len(chunks); i += 50 {
				if s := c.appendSpots(nil, in, chunkKey(seal.KindData, hashed(i))); len(s) == 1 && s[0].offset == uint32(i*10) {
					found++
				}
			}
			mapped = in.(*boltTx).gets - before
		}))
		return found, mapped
	}
	want := (len(chunks) + 49) / 50
	if found, _ := look(); found != want {
		t.Fatalf("found %d of %d chunks", found, want)
	}
	must(t, x.AddCommit(cid("later"), lane(1), cid("later meta"), partOf("later data", []int{-1}))) // a write moves no block
	if found, mapped := look(); found != want || mapped > 1 {
		t.Errorf("the second time, found %d of %d chunks, with %d looks through the mapping", found, want, mapped)
	}
}

func TestLongRunsAreKeptWithinALimit(t *testing.T) {
	x := reopen(t, config(t))
	const long = mostLongBlocks/2 + 1
	first, second := x.keeps(long), x.keeps(long)
	if first == budget.Current().IsTight() || second || !x.keeps(shortRun) {
		t.Errorf("the first long run is kept: %v, and the second: %v", first, second)
	}
}
