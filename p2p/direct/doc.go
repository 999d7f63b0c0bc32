// Package direct joins two keys over one connection that the caller has made: libp2p's TLS proves the keys, and yamux
// carries streams. It does not know addresses, protocols or which peers are welcome, and needs no host and no DHT.
// It stands on the handshake of package p2p, and serves the program only.
package direct
