// Package wayin knows whether others can dial a node: it asks nodes of several operators to
// try, when the node starts, when its addresses change, every hour,
// and when the one node that it asks every two minutes disagrees, and judges what they
// say. It does not know how a node is dialled, nor what follows for shards: see p2p and node.
package wayin
