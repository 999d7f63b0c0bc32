// Package ipfscmd has the commands ipfs, import car and export, and extends get and receipt to IPFS roots.
// It parses and prints; the work is done by the tasks of gateway.
package ipfscmd
