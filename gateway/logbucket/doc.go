// Package logbucket is the client's side of the bucket that takes a database's log: the file with its write-only key,
// and the writer of records. It does not know what a record holds, and cannot read one back. It stands on dblog,
// net/http and the signer of minio-go.
package logbucket
