// Package check asks the nodes whether a vault's data is still there, and reads it back to verify it. Run checks the
// shards, the trees and the buckets. FindShortfall only lists the segments that lack a safe margin. The package stores
// nothing in the vault, and does not print.
package check
