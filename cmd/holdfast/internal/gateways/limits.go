package gateways

import "time"

const (
	// SoftMemory leaves room below 400 MB for the program, the table's mapped pages and buffers outside the heap.
	SoftMemory = 256 << 20
	// StopTime is a little less than a service gets before it is killed.
	StopTime = 25 * time.Second
)
