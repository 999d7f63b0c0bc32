// Package followrpc speaks the protocol follow/1 of docs/spec/protocol.md: nodes tell whom their operators have
// admitted, and members ask a candidate to pull a ledger. No answer is signed, and none replaces an
// endorsement. It stands on p2p/rpc and ledger.
package followrpc
