// Package shardserver answers the shard protocol: it accepts or refuses a shard, serves and proves
// it, and signs receipts. Who may do so is decided in authorize.go and readers.go; putget.go
// applies the quotas. It stands on volume, policy and members; no request removes a shard.
package shardserver
