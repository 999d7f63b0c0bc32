// Package pass is an owner's side of a closed network: the pass that claims vaults, and the last
// list with the nodes' addresses, all under HOLDFAST_HOME. It does not know a node's folder, or what
// a vault holds. It stands on network and networkrpc.
package pass
