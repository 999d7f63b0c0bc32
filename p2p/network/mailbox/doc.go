// Package mailbox keeps small signed letters at nodes, for people who have no vault in common yet: the
// letter, a node's store, and both ends of the protocol mailbox/1 of docs/spec/mailbox.md. It does not know
// what a letter says, and cannot open one. It stands on p2p/rpc.
package mailbox
