package s3

import (
	"testing"

	"holdfast/bucket"
)

func TestOnlyShortRangesThatContinueNoOtherAreLone(t *testing.T) {
	r, o := newRecentRanges(), new(bucket.Object)
	o.Size = 1 << 30
	for i, c := range []struct {
		key            string
		offset, length int64
		lone           bool
	}{
		{"a", 0, 100, true}, {"a", 5000, 100, true}, {"b", 100, 100, true},
		{"a", 100, 100, false}, {"a", 5100, 100, false}, {"a", 200, 100, false}, // two sequential readers
		{"a", 1 << 20, shortRange + 1, false}, {"a", 2 << 20, shortRange, true}, {"a", 0, o.Size, false},
	} {
		if o.Key = c.key; r.isLone(o, c.offset, c.length) != c.lone {
			t.Errorf("range %d: want %+v", i, c)
		}
	}
}
