// Package evicting is the command node evict. It asks the operator and prints; the running node keeps every rule.
// It stands on node and internal/node/evict.
package evicting
