package schedule

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// Who has the owner's words can enrol any number of devices, and use up the space for vetoes and undos
// with theirs. A member still gives its word for an undo, which keeps holders from erasing,
// and keeps the certificate.
func TestVetoesCrowdOutNoWordOfUndo(t *testing.T) {
	t.Parallel()
	s := newShop(t, func(c *member.Config) { c.Capacity = func() int64 { return 2 << 20 } })
	v, store := s.vault, s.stores[0]
	var keys []ident.PrivateKey
	for i := range 6 {
		keys = append(keys, ledgertest.Key(fmt.Sprint("device ", i)))
		s.byOwner(s.owner.Enrol(v.Grant(keys[i], ledger.Full)))
	}
	kept := v.Lane(keys[0]).Snapshot("kept", 1)
	request := v.Request(v.Owner, ledger.RequestRelease, kept.Entry.CID())
	release := v.Release(request.CID(), kept.Segments()...)
	id := ident.SumDagCBOR(release)
	certificate, _, err := ledger.NewReleaseCertificate(release, v.Consents(release, 4)[1:], v.Charter)
	err = errors.Join(err, store.Adopt(v.ID(), ident.PublicKey{}, v.LinkOf(kept, 0, 1, 2, 3)))
	var decoys []ident.CID
	for i := range 8 {
		r := v.DraftRequest(ledger.RequestRelease, kept.Entry.CID())
		r.Clock += int64(i + 1)
		signed := must(ledger.SignRequest(v.Owner, r))
		decoys, err = append(decoys, signed.CID()), errors.Join(err, store.Request(v.ID(), signed, ident.Signed{}))
	}
	if err = errors.Join(err, store.Request(v.ID(), request, ident.Signed{}), store.Release(v.ID(), certificate)); err != nil {
		t.Fatal(err)
	}

	lane := v.Lane(keys[1])
	for _, size := range []int{60 << 10, 1} {
		for err = nil; err == nil; {
			c := lane.Commit("ballast", 1)
			c.Body.Sealed = make([]byte, size)
			step := lane.Finish(c)
			if err = store.Adopt(v.ID(), ident.PublicKey{}, v.LinkOf(step, 0, 1, 2, 3)); err == nil {
				lane.Advance(step)
			}
		}
	}
	for _, key := range keys {
		for _, decoy := range decoys {
			err = store.Opine(v.ID(), ledger.Veto, v.Opinion(key, ledger.Veto, decoy))
		}
	}
	if !errors.Is(err, member.ErrFull) {
		t.Fatalf("the last veto: %v", err)
	}

	if _, err := store.Undo(v.ID(), v.Undo(keys[0], id)); err != nil {
		t.Fatal(err)
	}
	s.passed += 30 * 24 * time.Hour
	s.crash(0)
	var nonce [16]byte
	signed := must(s.stores[0].Standing(v.ID(), nonce, []ident.CID{id}))
	if got := must(ledger.VerifyStanding(signed, v.Charter, v.Charter.Members[0], nonce, []ident.CID{id})).States[0].State; got != ledger.ReleaseUndone {
		t.Errorf("after the trash time the release has state %d", got)
	}
	undone, _, err := ledger.NewUndoCertificate(id, v.Undone(id, 3), v.Charter)
	if err = errors.Join(err, s.stores[0].Undone(v.ID(), undone)); err != nil {
		t.Errorf("the certificate of the undo: %v", err)
	}
}
