package cli

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/system/memory"
)

// What a node asks of the garbage collector, unless the environment says otherwise:
// a node runs beside others' work for years. With a few vaults it keeps a few MiB; most of what
// it allocates are buffers that live for one request, so that a collector that ran
// for each few MiB more would run all the time.
const (
	nodeMemory    = 128 << 20 // the least soft limit: above it the collector works harder
	nodeGCPercent = 400
	memoryStep    = 32 << 20 // by which the limit changes
)

// SaveMemory gives a node a soft limit that follows what it keeps, until stop is called. Under a fixed
// limit, a node with many vaults would spend its time collecting.
func SaveMemory(ctx context.Context) (stop func()) {
	return saveMemory(ctx, memory.Pick[int64](56<<20, 96<<20, nodeMemory))
}

// ShareMemory is SaveMemory for a store, which leaves most of a tight budget to its clients.
func ShareMemory(ctx context.Context) (stop func()) {
	return saveMemory(ctx, memory.Pick[int64](24<<20, 32<<20, nodeMemory))
}

func saveMemory(ctx context.Context, floor int64) (stop func()) {
	LimitMemory(floor)
	if os.Getenv("GOMEMLIMIT") != "" || memory.Current().IsTight() {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	limit := int64(nodeMemory)
	loop := bg.NewLoop("adjust the memory limit", time.Second, func(context.Context) error {
		if next := limitFor(keptBytes()); next != limit {
			limit = next
			debug.SetMemoryLimit(limit) // it stops all goroutines for a moment
		}
		return nil
	})
	var running sync.WaitGroup
	running.Go(func() { _ = loop.Run(ctx) }) // it ends only with ctx
	return func() { cancel(); running.Wait() }
}

// limitFor leaves at least as much room for garbage as is kept.
func limitFor(kept int64) int64 { return max(nodeMemory, (2*kept/memoryStep+1)*memoryStep) }

// keptBytes is the memory that the last collection could not free.
func keptBytes() int64 {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(samples)
	return int64(samples[0].Value.Uint64() + samples[1].Value.Uint64())
}

// LimitMemory sets a fixed soft limit in bytes, for a server that bounds what it keeps. Under a tight budget it is the floor.
func LimitMemory(limit int64) {
	if memory.Current().IsTight() {
		SetHeapFloor(limit)
	} else if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(limit)
	}
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(nodeGCPercent)
	}
}

// backupGCPercent keeps a backup of many small files under 300 MB. Its heap is mostly buffers
// without pointers, so a collection costs little.
const backupGCPercent = 60

// heapBallast counts as live memory, and takes none, since it is never touched. Without it the small heap of an unchanged
// backup is collected so often that this takes a sixth of the CPU time. It lets garbage grow by 60 % of its size.
var heapBallast = sync.OnceValue(func() []byte { return make([]byte, 32<<20) })

// CollectSooner applies backupGCPercent until undo is called, unless the environment says otherwise.
func CollectSooner() (undo func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	before := debug.SetGCPercent(backupGCPercent)
	return func() { debug.SetGCPercent(before) }
}

// CollectForBackup is CollectSooner with heapBallast, where memory is not limited. A limit would count the ballast.
func CollectForBackup() (undo func()) {
	isLimited := memory.Current().IsTight() || os.Getenv("GOMEMLIMIT") != ""
	if !isLimited && os.Getenv("GOGC") == "" {
		heapBallast()
	}
	return CollectSooner()
}
