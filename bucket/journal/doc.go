// Package journal appends sealed records to erasure-coded logs at a vault's nodes, reads them back as one
// chain, and makes segments of the logs. It does not know what a record's changes mean, or what a ledger is.
// It stands on seal, erasure and the holders of package logs; docs/spec/buckets.md specifies it.
package journal
