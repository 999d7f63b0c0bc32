// Package bitswap fetches IPFS blocks from the peers that a pin request names. It only dials, over TCP with
// TLS, under a new key for each peer: it does not listen, serves no block, and knows no DHT.
// It stands on libp2p's TCP transport and boxo's messages.
package bitswap
