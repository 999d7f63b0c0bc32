// Package gateway assembles the process that serves a vault's buckets: the store, the doors that clients
// use, health and metrics, and the control channel through which other commands of this machine reach the
// store. It knows no rule of buckets or of the ledger, and prints nothing. It stands on gateway/bucketvault,
// gateway/s3 and gateway/ipfs.
//
// In small steps, it also searches for buckets in which an ACL lets everyone read an object or list the keys.
package gateway
