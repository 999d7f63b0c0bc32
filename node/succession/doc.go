// Package succession is a node's part in vaults that follow their operators: it observes which members are absent,
// judges the steps that others propose, drives its own in its turn, and pulls a ledger as a candidate. It holds no
// key that opens data, and signs only what the member's store lets it. It stands on admission, catchup and driver.
//
//	observe.go, presence.go  who has been absent, and who has served again
//	judge.go, plan.go        which steps this operator wants, and in which order
//	quorum.go                when a further vote may raise the quorum
//	due.go                   what holds the steps back, for people
//	turn.go, agenda.go       when a vault is worked on
//	notices.go               telling drivers of new settings, and of a request to leave
//	mandate.go, support.go   collecting vote keys and endorsements
//	drive.go, ledger.go      freezes, votes and acks
//	candidate.go             pulling a ledger before getting a vote
package succession
