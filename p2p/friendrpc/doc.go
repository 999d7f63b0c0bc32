// Package friendrpc is the protocol between an owner and the friend who keeps a copy: its messages, limits and refusals, who has
// which right, and both ends. It does not know what objects hold or how they are stored. It stands on p2p/direct and
// package reach; docs/spec/friend.md has the rules.
package friendrpc
