//go:build slow

package backuprun

import (
	"errors"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/sessiontest"
)

// Two runs die as they hand out their certificates, each to one member. The first entry then reaches
// a quorum, and is replaced all the same: a checkpoint of it would be a fork for every witness.
func TestReplaceableHeadIsNotWitnessed(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := newInterrupted(t)
	s, ctx := m.begin(t), t.Context()
	members := s.Replica.Charter().Members
	one, firstBody := m.prepareEntry(t, s, "one")
	first, err := ledger.NewCertificate(voteOfSome(t, s, 3, one, firstBody), s.Replica.Charter())
	must(t, err)
	two, body := m.secondEntry(t, s, "two")
	e, err := ledger.VerifyEntry(two)
	must(t, err)
	at := sessiontest.PlaceOf(s, e, 1)
	p := ledger.Proposal{Place: at, Entry: e.CID(), Reports: promise(t, s, s.Replica.Profile.Device, at)}
	second := sessiontest.Certificate(t, s, s.Replica.Profile.Device, p, ledger.Link{Entry: two, Body: body})
	adopt := func(l ledger.Link, body []byte, members []ledger.Member) {
		t.Helper()
		link, err := l.Encode()
		must(t, err)
		for _, member := range members {
			must(t, s.Replica.Member(member).Adopt(ctx, s.Replica.Vault(), link, body))
		}
		_, err = s.Replica.Sync(ctx)
		must(t, err)
	}
	adopt(ledger.Link{Entry: one, Cert: first}, firstBody, members[:3])
	if _, err := s.Receipts.Witness(ctx); !errors.Is(err, poll.ErrNoQuorum) {
		t.Errorf("a head that may be replaced: %v", err)
	}
	adopt(ledger.Link{Entry: two, Cert: second}, body, members)
	if head, _ := s.Replica.History.Head(s.Replica.Device()); head.CID != two.CID() {
		t.Fatalf("the head is not replaced: %v", head.CID)
	}
	if _, err := s.Receipts.Witness(ctx); err != nil {
		t.Errorf("a head that a quorum acknowledges: %v", err)
	}
}
