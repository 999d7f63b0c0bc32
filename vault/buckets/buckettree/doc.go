// Package buckettree shows the objects of a bucket as the tree of a snapshot, so that whatever restores,
// mounts or lists snapshots does the same for buckets. It decides which file name a key gets. It stands on
// bucket and snapshot, and does not know whether the table comes from a network or from disks.
package buckettree
