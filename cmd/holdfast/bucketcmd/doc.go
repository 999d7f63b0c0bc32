// Package bucketcmd has the command bucket, which looks at a vault's buckets and at their past. It parses and
// prints; the work is done by the tasks of gateway.
package bucketcmd
