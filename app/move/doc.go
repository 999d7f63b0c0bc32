// Package move holds the rules of moving everything in a vault to a new one: what is listed first, what is carried and
// read back, when this machine may switch, what stays behind, and what is left to do. Run takes a move as far as a
// Request allows. The package deletes nothing and prints nothing: it emits events, and leaves each question to its Config.
// It stands on vault/carry for snapshots, bucketcopy for buckets, and app/setup for the kit.
package move
