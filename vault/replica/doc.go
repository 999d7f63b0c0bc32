// Package replica is the client's view of a vault's ledger. It pulls and verifies entries (Sync), collects
// votes for new ones (Append), and follows the chain of charters. It opens no stored data, and does not
// know why an entry is made. Questions about what it has verified go to its History, Releases and Index,
// and to package segments.
//
// It is large because reading and appending call each other: a Sync completes an interrupted
// change of the charter, and an Append that is overtaken pulls the lane again.
//
//	open.go, heads.go, later.go, line.go, clock.go     opening and closing; rollback detection
//	sync.go, pull.go, page.go, verify.go, replaced.go  reading the lanes
//	bodies.go, moves.go, released.go, enrolment.go     what a Sync fetches besides entries
//	append.go, driver.go, decideagain.go, locked.go    new and interrupted entries; package driver collects the votes
//	unheld.go                                          interrupted snapshots whose shards are gone
//	charters.go, succeed.go, voters.go                 charters and who can vote
package replica
