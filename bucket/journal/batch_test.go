package journal

import (
	"math/rand/v2"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/seeded"
	"holdfast/seal"
	"holdfast/store/logs"
)

// mostNeeded is a batch just below its brim, with the largest changes on top.
const mostNeeded = brimBatch + 6<<20 + 8*directoryRow

// The invariant: each length that a holder sees stands for a range of needs, of about a 64th of their size or more.
func TestEveryRecordIsPadded(t *testing.T) {
	random, content := rand.New(rand.NewPCG(seeded.Seed(t), 0)), make([]byte, mostNeeded)
	padded := func(need int64) int64 { return (&Batch{data: content[:need-sectionFooter]}).plainSize() }
	needs := []int64{fullBatch - 1, fullBatch + stepShift + 1, mostNeeded}
	for range 2000 {
		needs = append(needs, 1024+random.Int64N(mostNeeded-1024))
	}
	for _, need := range needs {
		size := padded(need)
		if size < need || size > need+need/16 {
			t.Fatalf("%d bytes are padded to %d", need, size)
		}
		isFirstFullStep := size == fullBatch+stepShift // it borders on the last step of the small records
		if smaller := size - size/65; !isFirstFullStep && size > 1<<20 && padded(smaller) != size {
			t.Fatalf("%d and %d bytes have different lengths", smaller, need)
		}
	}
	largest := seal.SealedSize(padded(mostNeeded), 1)
	if largest > MaxSealed || logSize+recordSize(erasure.Code{K: 1, N: erasure.MaxShards}, uint32(largest)) > logs.MaxSize {
		t.Errorf("the largest record has %d bytes", largest)
	}
}

func TestIncompressibleContentIsPaddedLittle(t *testing.T) {
	var b Batch
	for !b.full() {
		b.AddChunk(seal.Row{}, make([]byte, 1<<20))
	}
	b.AddChanges(make([]byte, 5000)) // the row of an object of 64 MiB
	if added := b.plainSize() - b.need(); added > b.need()/500 {
		t.Errorf("%d bytes are added to %d", added, b.need())
	}
}
