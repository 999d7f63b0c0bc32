// Package peers tracks other nodes: how many answer, how far their clocks are from this one, where
// they were last reached, and whether one runs with this node's key. It knows nothing of vaults,
// and reaches the network through functions that the caller supplies.
package peers
