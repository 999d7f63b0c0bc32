// Package virtualnet is a TCP network in memory, for tests under testing/synctest. Each machine has an uplink and a
// downlink that its connections share, and faults come from a seed. The package does not know what is sent, and the
// program does not link it. It stands on package sockets.
//
// The model has packets, headers, acknowledgements, queues, slow start, buffers and Linux's timers for retransmission.
// It loses no single packets: a connection's window is its equal share of the line and its queue, which is where
// congestion control would end up.
package virtualnet
