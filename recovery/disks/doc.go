// Package disks reads shards and logs from the volumes of nodes that do not run: copied or mounted read-only,
// of any age, with any damage. It writes nothing to them and opens none of their databases. It knows no
// key and no ledger rule; it offers rows to vault/object as holders do, and stands on store/disk and erasure.
//
// Files are found by name when they are needed, so memory grows only with the shards that have lost theirs,
// and with the names of packed ledger files.
package disks
