// Package downto is node drain --down-to: it prints the node's forecast, orders a partial drain, and follows it.
// The node moves the shards. It stands on node and node/policy.
package downto
