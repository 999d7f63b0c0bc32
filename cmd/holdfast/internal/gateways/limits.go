package gateways

import "time"

const (
	// SoftMemory leaves room below 500 MB for the program, the table's mapped pages and buffers outside the heap.
	SoftMemory = 352 << 20
	// StopTime is a little less than a service gets before it is killed.
	StopTime = 25 * time.Second
)
