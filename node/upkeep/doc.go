// Package upkeep runs the background work that keeps vaults healthy: auditing holders, repairing
// segments, mending this node's damaged shards, and announcing its memberships. It connects the
// algorithms of audit and repair to the volume and the network. It removes no shard; package
// release does.
//
// A LogKeeper covers closed logs once their segments are certified, and hands the rest to the members when the node
// leaves.
package upkeep
