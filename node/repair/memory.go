package repair

import (
	"sync"

	"golang.org/x/sync/semaphore"

	"holdfast/internal/system/memory"
)

// rowRoom is a number of bytes for rows. Work that needs more than all of it is done alone.
type rowRoom struct {
	*semaphore.Weighted
	size int64
}

// sharedRoom is for all crews and builders of the process, which may run the four nodes of a store.
var sharedRoom = sync.OnceValue(func() rowRoom {
	size := memory.Pick[int64](32<<20, 32<<20, 2*DefaultMemory+builderMemory)
	return rowRoom{semaphore.NewWeighted(size), size}
})

// newRowRoom returns room of its own, or the shared one if the budget is tight.
//
// SPEC: Under a tight budget, all repairs and builds of a process share their room, down to one segment at a time.
func newRowRoom(size int64) rowRoom {
	if memory.Current().IsTight() {
		return sharedRoom()
	}
	return rowRoom{semaphore.NewWeighted(size), size}
}
