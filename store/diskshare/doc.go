// Package diskshare keeps one account of a file system's free space for all seats of a store that write to it, and says
// what each kind of write must leave. It knows no shard, log or quota. It stands on diskspace and the rules in seats.
package diskshare
