// Package conn turns a TCP connection into a channel between two keys: the TLS handshake, the batching
// of its records, and the counting and limiting of its bytes. It does not know streams, protocols or
// which peers are welcome. It stands on crypto/tls and go-libp2p.
package conn
