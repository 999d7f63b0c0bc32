package charters

import (
	"slices"
	"time"

	"holdfast/internal/errkind"
	"holdfast/ledger"
)

// This file holds which of two servers with one node key may get a vote. A server that is rebuilt from its saved keys
// gets a new certificate for a new vote key. The charter that gives it the vote records that certificate.
//
// SPEC: A change takes no vote key from a server whose certificate is older than the node's last one in the charters, and names another vote key.

// ErrOldServer says that a member's answer came from a server that another one has replaced.
var ErrOldServer = errkind.New(errkind.Network, "it was rebuilt on another machine, but its old server has answered, and must be stopped")

// isReplaced reports whether the charters, oldest first, show that a certificate's server has been replaced.
// A recorded certificate from the future shows only that a clock was wrong.
func isReplaced(shown ledger.NodeCertificate, charters []ledger.Charter, now time.Time) bool {
	for _, ch := range slices.Backward(charters) {
		for _, proof := range ch.Keys {
			last, err := ledger.VerifyNodeCertificate(proof.Cert)
			if err == nil && last.Node == shown.Node && last.Operator == shown.Operator {
				return last.Vote != shown.Vote && last.Issued > shown.Issued && last.Issued <= ledger.Millis(now)
			}
		}
	}
	return false
}
