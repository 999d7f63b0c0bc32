// Package driver takes an entry through the members' votes, and a successor through their freezes. It serves
// devices, the owner, and members that change their own charter. It does not know why an entry is made, where
// the caller's ledger is stored, or whose key signs. It stands on poll and ledgerrpc.
//
//	attempt.go, decide.go  reports, votes and acks
//	again.go               certified entries that are not known to be final
//	freeze.go              the freezes of a quorum, and the starts that they name
//	succeed.go             bringing a certified successor into force
//	lanes.go               handing entries to a member, and fetching them from it
package driver
