// Package volume opens a node's disks and the stores on them: shelf, book, ledgers and audit
// board. All access goes through Volume.Use, which refuses while the main disk is absent; the
// package also probes, scrubs, reconciles, adds and drains disks. It stands on book, store/pool
// and ledger/member, and asks no other node.
package volume
