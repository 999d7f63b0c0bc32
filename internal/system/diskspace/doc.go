// Package diskspace tells how much room a file system has left. It knows no quotas or reserves of holdfast's own.
// It stands on the system's calls.
package diskspace
