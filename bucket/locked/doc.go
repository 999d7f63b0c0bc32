// Package locked finds the versions that object lock protects, in the buckets and in the holds that outlast them, and
// puts them back. It does not make holds, and does not know whether the commits come from a network or from disks.
// It stands on packages bucket and tablestore.
package locked
