package ledger_test

import (
	"bytes"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// A deeply nested unknown key in a certificate keeps neither evidence nor a receipt from being written.
func TestNestedCertificatesAreEmbedded(t *testing.T) {
	w := newWorld()
	fork := w.forked()
	got, err := ledger.Forked(ledgertest.Nested(fork.Certs[0], 32), ledgertest.Nested(fork.Certs[1], 31)).Encode()
	if err != nil || !bytes.Equal(got, must(fork.Encode())) {
		t.Errorf("evidence: %v", err)
	}

	proof := w.proof()
	proof.Successions = []ledger.Link{w.vault.Link(w.enrol)}
	want := must(proof.Encode())
	proof.Link.Cert = ledgertest.Nested(proof.Link.Cert, 31)
	proof.Successions[0].Cert = ledgertest.Nested(proof.Successions[0].Cert, 31)
	if got, err := proof.Encode(); err != nil || !bytes.Equal(got, want) {
		t.Errorf("receipt: %v", err)
	}
}
