// Package diskspace tells how much room a file system has left, and how much of that a scratch file may take. It knows
// no quotas. It stands on the system's calls.
package diskspace
