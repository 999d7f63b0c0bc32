// Package stall gives up on calls to a mount that does not answer, such as a share whose server is off. The system
// cannot interrupt such a call, so it stays behind in a goroutine of its own. The package knows nothing of what the
// calls do, or which mount a path is on.
//
// A Watch guards the sources of a backup. A DiskWatch limits the wait for a store's disk, and processes share through
// lock files what they have found.
package stall
