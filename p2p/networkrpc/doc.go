// Package networkrpc speaks the protocol network/1 of docs/spec/network.md: peers exchange a closed
// network's records, redeem invitations, hand in claims and ask nodes about themselves. It does not
// know where a list is stored. It stands on p2p/rpc and on network.
package networkrpc
