// Package unixsock moves the bytes of a libp2p stream to a Unix socket, if both ends are processes of one user on one
// Linux machine. That spares them TLS, the multiplexer and TCP. It does not know what the bytes mean, or who may send them.
//
// The libp2p stream stays open beside the socket. It has proved both keys, it counts against the limits, and it alone
// says how the conversation ends. The socket serves that one stream, and is closed with it.
//
// The invariant is that a socket joins the same two processes as its stream. Each end asks the kernel for the other's
// user, and then requires a secret that was sent over that stream only.
package unixsock
