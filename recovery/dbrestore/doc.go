// Package dbrestore finds a vault's databases, the seconds that their logs have, and the base of a second. It reads
// the records from the changes of the log's bucket, at the nodes or on disks, and prints nothing. It stands on package
// dblog, on the buckets' journal and on the vault's snapshots; package dbfolder writes the files.
package dbrestore
