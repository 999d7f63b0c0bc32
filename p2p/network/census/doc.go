// Package census joins a list of participants with what their nodes say of themselves, for the command
// and the node's page. It asks no node, and decides nothing. It stands on network and networkrpc.
package census
