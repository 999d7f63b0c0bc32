// Package replica is the client's view of a vault's ledger. It pulls and verifies entries (Sync), collects
// votes for new ones (Append), follows the chain of charters, and knows where each shard is. It opens no
// stored data, and does not know why an entry is made.
//
// It is over 4,000 lines because Sync and Append change the same state: either can finish a change of the
// charter, which voids entries, and with them the index and the attempts under way.
//
//	open.go, heads.go, later.go, line.go, clock.go        opening and closing; rollback detection
//	sync.go, pull.go, page.go, verify.go, replaced.go     reading the lanes
//	append.go, attempt.go, decide*.go, locked.go          votes, certificates and interrupted entries
//	charters.go, succeed.go, voters.go                    charters and who can vote
//	devices.go, enrolment.go, unfinished.go, evidence.go  what the lanes say about devices
//	segments.go, moves.go, custody.go, holders.go         where shards are
//	index.go, released.go, refset.go, bodies.go           what a snapshot needs, and what is released
package replica
