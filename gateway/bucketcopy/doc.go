// Package bucketcopy makes the buckets and pins of one vault equal to those of another, row by row, and reads the
// copy back. It needs no quorum in the source, and sends only what differs. It does not know snapshots, or why a
// copy is made. It stands on packages bucket, tablestore, bucketaccess and bucketpast.
package bucketcopy
