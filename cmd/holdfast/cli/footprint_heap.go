package cli

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"

	"holdfast/internal/system/memory"
)

// This file holds the rule of the garbage collector's soft limit under a tight budget. The limit is a floor that depends
// on the command, or a quarter more than the heap keeps. So work that outgrows the floor is not spent on collecting.

const tightStep = 4 << 20 // by which the limit changes

// tightHeap is process-wide, as the collector's settings are.
var tightHeap struct {
	sync.Mutex
	floor int64 // 0 unless FitRuntime is in effect
	limit int64
}

// FitRuntime fits the Go runtime to a tight budget for the rest of the process. Only main may call it.
func FitRuntime() {
	if !memory.Current().IsTight() {
		return
	}
	if cores := memory.Cores(); cores < runtime.GOMAXPROCS(0) {
		runtime.GOMAXPROCS(cores) // each core keeps buffers of its own in every sync.Pool
	}
	if os.Getenv("GOMEMLIMIT") == "" {
		tightHeap.floor = memory.Pick[int64](32<<20, 44<<20, 256<<20)
		afterCollection(struct{}{})
	}
}

// SetHeapFloor replaces the floor of a client by that of a server.
func SetHeapFloor(floor int64) {
	tightHeap.Lock()
	defer tightHeap.Unlock()
	if tightHeap.floor > 0 {
		tightHeap.floor = floor
		adjustLimit()
	}
}

// afterCollection adjusts the limit, and has itself called again after the next collection.
func afterCollection(struct{}) {
	tightHeap.Lock()
	defer tightHeap.Unlock()
	adjustLimit()
	runtime.AddCleanup(new([64]byte), afterCollection, struct{}{})
}

// adjustLimit needs the lock.
func adjustLimit() {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/free:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(samples)
	size := func(i int) int64 { return int64(samples[i].Value.Uint64()) }
	if next := tightLimit(tightHeap.floor, size(0), size(1)-size(2)-size(3)-size(4)); next != tightHeap.limit {
		tightHeap.limit = next
		debug.SetMemoryLimit(next) // it stops all goroutines for a moment
	}
}

// tightLimit is given the live objects, and what the runtime holds besides objects, which its limit counts too.
func tightLimit(floor, live, overhead int64) int64 {
	needed := overhead + live + max(live/4, 2*tightStep)
	return max(floor, (needed/tightStep+1)*tightStep)
}
