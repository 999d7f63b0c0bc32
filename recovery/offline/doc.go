// Package offline reads a vault from the disks of nodes that do not run: it finds the vault that a key
// opens, the snapshots that the ledger files and the metadata segments name, its buckets, and what these disks lack.
// It opens no socket and needs no profile. Rows come from recovery/disks; decoding, decryption and the choice of
// snapshots are those of vault/object and vault/catalog. A Seeker reads one path with little of the metadata.
//
// Everything on a disk is foreign. A snapshot counts only if its device's key has signed it and that
// device provably belongs to the vault, so that one disk can add copies and nothing else.
package offline
