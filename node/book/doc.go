// Package book records for whom each shard is kept and for how long, with quotas, releases,
// tombstones and the daily deletion budget. It touches no shard and asks no other node: callers
// pass in the operation on the shelf, and the book decides whether it may run. It stands on one
// bbolt file that is replaced if damaged.
package book
