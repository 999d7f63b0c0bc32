package member_test

import (
	"errors"
	"testing"

	"holdfast/internal/wire"
	"holdfast/ledger"
)

// Clients and holders must fetch a succession whole, and in seconds, before they can read on.
func TestPaddedSuccessionGetsNoVote(t *testing.T) {
	w := newWorld(t, 1)
	plain := w.candidate(w.renewal(0), false, 0)
	body := must(wire.Encode(struct {
		ledger.CharterBody
		Padding []byte `cbor:"padding"`
	}{must(ledger.ParseCharterBody(plain.Body)), make([]byte, 1<<20)}))
	if _, err := w.propose(0, w.owner.Sign(w.owner.Draft(ledger.KindCharter, body), body)); !errors.Is(err, ledger.ErrTooLarge) {
		t.Fatalf("a padded succession: %v", err)
	}
	w.certified(plain, 0)
}
