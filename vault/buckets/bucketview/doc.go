// Package bucketview is a vault's buckets for the commands that only look: their state for a status, their table for a
// restore, a mount or a drill, and its check. It changes nothing in the vault, and needs no gateway. It stands on
// bucket/tablestore, vault/buckets/buckettree and an open replica, and below package vault.
package bucketview
