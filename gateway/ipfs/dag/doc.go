// Package dag checks IPFS blocks, follows their links and paths, and reads and writes CAR files.
// It does not know where blocks are kept. It stands on the IPLD libraries.
package dag
