// Package drain decides whether a node can be stopped, follows a draining node until members
// confirm that it is empty, and writes and verifies the receipt for that. It moves no shard: the
// vaults' stewards do. It stands on members, release and volume.
package drain
