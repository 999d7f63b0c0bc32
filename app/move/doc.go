// Package move holds the rules of moving everything in a vault to a new one: what is listed first, what is carried and
// read back, when this machine may switch, and what stays behind. It asks and prints nothing, and deletes nothing.
// It stands on vault/carry for snapshots, bucketcopy for buckets, and app/setup for the kit.
package move
