package s3

import (
	"slices"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"holdfast/bucket"
)

// This file holds the rule of which ranges are fetched alone, and which belong to a sequential reader.

const (
	shortRange = 256 << 10

	rangedObjects   = 1024 // whose last ranges are remembered
	rangesPerObject = 16
)

type objectName struct{ bucket, key string }

// recentRanges remembers where ranges have ended. It is safe for concurrent use.
type recentRanges struct {
	mu   sync.Mutex
	ends *simplelru.LRU[objectName, []int64]
}

func newRecentRanges() *recentRanges {
	ends, _ := simplelru.NewLRU[objectName, []int64](rangedObjects, nil) // only a size below 1 is refused
	return &recentRanges{ends: ends}
}

// isLone notes a range, and reports whether it is short and continues no recent one.
func (r *recentRanges) isLone(o *bucket.Object, offset, length int64) bool {
	if length == o.Size {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	name := objectName{o.Bucket, o.Key}
	ends, _ := r.ends.Get(name)
	continued := slices.Index(ends, offset)
	if continued >= 0 {
		ends = slices.Delete(ends, continued, continued+1)
	} else if len(ends) == rangesPerObject {
		ends = slices.Delete(ends, 0, 1)
	}
	r.ends.Add(name, append(ends, offset+length))
	return continued < 0 && length <= shortRange
}
