// Package eviction holds what a node announces when its operator evicts a vault. It does not know how the
// notice is counted or sent, and it stands on internal/ident.
package eviction
