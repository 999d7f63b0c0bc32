// Package evicting finds out for a device or a guardian which operators evict a vault. It does not know how a node
// counts its notice, or how a warning is worded. It stands on vault/poll and vault/holders.
package evicting
