package cli

import (
	"os"
	"runtime/debug"
)

// What a node asks of the garbage collector, unless the environment says otherwise:
// a node runs beside others' work for years. What it keeps is a few MiB; most of what
// it allocates are buffers that live for one request, so that a collector that ran
// for each few MiB more would run all the time.
const (
	nodeMemory    = 128 << 20 // soft limit: above it the collector works harder
	nodeGCPercent = 400
)

func SaveMemory() { LimitMemory(nodeMemory) }

// LimitMemory is SaveMemory for a server with another soft limit, in bytes.
func LimitMemory(limit int64) {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(limit)
	}
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(nodeGCPercent)
	}
}

// backupGCPercent keeps a backup of many small files under 300 MB. Its heap is mostly buffers
// without pointers, so a collection costs little.
const backupGCPercent = 60

// CollectSooner applies backupGCPercent until undo is called, unless the environment says otherwise.
func CollectSooner() (undo func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	before := debug.SetGCPercent(backupGCPercent)
	return func() { debug.SetGCPercent(before) }
}
