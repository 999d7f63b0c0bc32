// Package roots lists the IPFS roots that a table keeps, for operations on a whole vault. It reads no block, and so
// does not bring the IPLD libraries into its users. It stands on package bucket.
package roots
