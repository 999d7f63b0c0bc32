// Package largevault measures the shipped program on an own store with the counts of many terabytes: segments, chunks,
// ledger entries, shard files, and a year of snapshots. It has only tests, and its payloads are tiny.
// It builds the vault with the commands and the library under an injected clock, and reads costs as Linux reports them.
package largevault
