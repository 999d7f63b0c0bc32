package gateways

import (
	"time"

	"holdfast/internal/system/memory"
)

// StopTime is a little less than a service gets before it is killed.
const StopTime = 25 * time.Second

// SoftMemory returns the heap's limit. It leaves room in the budget, or below 500 MB, for the program, the table's
// mapped pages and buffers outside the heap.
func SoftMemory() int64 { return memory.Pick[int64](64<<20, 104<<20, 352<<20) }
