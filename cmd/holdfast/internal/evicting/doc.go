// Package evicting has an operator's commands for a vault whose owner is silent: node evict and node export. It asks
// the operator and prints; the running node keeps every rule of an eviction. It stands on node, internal/node/evict
// and vault/disks.
package evicting
