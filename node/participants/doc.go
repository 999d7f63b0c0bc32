// Package participants holds a node's copy of the list of participants: on disk, in step with the other
// nodes, and with the invitations that the node has made. It does not know what follows from the
// list for a vault; node/policy does. It stands on network and networkrpc.
package participants
