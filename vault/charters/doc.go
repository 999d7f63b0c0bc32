// Package charters changes a vault's charter with the owner's key: it drafts a successor, collects vote
// keys, waits where protection is lowered, freezes and enacts. It also rescues a vault whose members have
// lost their votes. Which changes must wait is decided by package ledger.
//
// Before a message recommends a change, advice.go asks the ledger whether it would allow a draft of it.
package charters
