// Package pinning offers the IPFS Pinning Service API, and completes the pins that it has queued.
// It does not know how blocks travel. It stands on package ipfs, and on package accesskeys for its tokens.
package pinning
