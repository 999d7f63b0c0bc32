// Package treetest builds a tree.Tree of snapshots in memory, for the tests of what serves it. It knows
// no keys and no network. It stands on vault/view/tree and snapshot.
package treetest
