// Package holders finds the nodes of a vault's operators and selects those that get new shards, weighted
// by the members' audits. The placement rule itself is in placement. It sends no shard.
//
// It also finds out which operators evict a vault, for a device or a guardian.
package holders
