// Package segments answers, from a replica, which segments the entries introduce (entries.go), which of
// them a snapshot needs (refset.go), and who holds their shards now (moved.go, custody.go). It reads
// bodies of entries and asks no holder.
package segments
