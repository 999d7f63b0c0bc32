// Package participants holds a node's copy of the list of participants: on disk, in step with the other
// nodes, and with the invitations that the node has made. It does not know what follows from the
// list for a vault; node/policy does. It stands on network and networkrpc.
//
// Found and Redeem make a closed network or join one. They save the list in the new node's folder, and the pass in
// HOLDFAST_HOME. The caller makes the node's keys, folder and service.
package participants
