//go:build slow

package visit

import (
	"context"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

// cutOffUndo is a member that gets no certificate of an undo, and unless it hears, no undo at all.
type cutOffUndo struct {
	poll.Seat
	hears bool
}

func (s cutOffUndo) Undo(ctx context.Context, vault ident.CID, undo ident.Signed) (ident.Signed, error) {
	if !s.hears {
		return ident.Signed{}, poll.ErrNetwork
	}
	return s.Seat.Undo(ctx, vault, undo)
}

func (cutOffUndo) Undone(context.Context, ident.CID, []byte) error { return poll.ErrNetwork }

// withoutRequests is a member that shows no request.
type withoutRequests struct{ poll.Seat }

func (withoutRequests) Cases(context.Context, ident.CID, ident.CID) ([][]byte, error) {
	return nil, nil
}

// passedRequest returns a vault with an approved request to delete its snapshot.
func passedRequest(t *testing.T) (b *requeststest.Chamber, entry ident.CID, release []byte) {
	b = requeststest.NewChamberOf(t, 4, 3, func(c *ledger.Charter) {
		c.Retention, c.Cooling, c.Trash = 0, 0, int64(7*requeststest.Day/time.Second)
	})
	entry, segments := b.Snapshot("one", 1)
	request := b.Request(b.Vault.Owner, []ident.CID{entry}).CID()
	b.Approve(2)
	return b, entry, b.Vault.Release(request, segments...)
}

// Members that have agreed to an undo name no end of the trash period any more. The snapshot is still deleted.
func TestInterruptedUndoStaysInTheTrash(t *testing.T) {
	for _, reached := range []int{2, 4} {
		b, entry, _ := passedRequest(t)
		_, err := requests.CarryOut(t.Context(), b.Council, b.Only())
		b.Must(err)
		undoAll := func() ([]ident.CID, error) {
			v := visitOf(b)
			trash, err := v.Trash(t.Context())
			b.Must(err)
			if all := trash.List(t.Context()); len(all) != 1 {
				t.Errorf("%d members reached: %d snapshots in the trash", reached, len(all))
			}
			return v.TakeBack(t.Context(), []ident.CID{entry}, b.Guardians[2])
		}
		for i, m := range b.Vault.Members {
			b.Seats[m.Node.Public()] = cutOffUndo{b.Seats[m.Node.Public()], i < reached}
		}
		if _, err := undoAll(); err == nil {
			t.Fatal("the undo was not interrupted")
		}
		for node, seat := range b.Seats {
			b.Seats[node] = seat.(cutOffUndo).Seat
		}
		if back, err := undoAll(); err != nil || !slices.Equal(back, []ident.CID{entry}) {
			t.Errorf("%d members reached: %d are back: %v", reached, len(back), err)
		}
	}
}

// certify has all members but the first consent to a release, and gives so many of them the certificate.
func certify(b *requeststest.Chamber, release []byte, holding int) {
	var consents []ident.Signed
	for _, s := range b.Stores[1:] {
		consent, err := s.Consent(b.Vault.ID(), ident.PublicKey{}, release)
		b.Must(err)
		consents = append(consents, consent)
	}
	cert, _, err := ledger.NewReleaseCertificate(release, consents, b.Vault.Charter)
	b.Must(err)
	for _, s := range b.Stores[1 : 1+holding] {
		b.Must(s.Release(b.Vault.ID(), cert))
	}
}

// One member has not got the certificate yet, and another says that the trash period is over.
func TestLiarAndLateMemberEmptyNoTrash(t *testing.T) {
	b, _, release := passedRequest(t)
	certify(b, release, 3)
	liar := b.Vault.Members[1].Node.Public()
	b.Seats[liar] = namesEnd{b.Seats[liar], b, 1, 1}
	v := visitOf(b)
	v.learnReleases(t.Context())
	trash := requests.Trash{Council: b.Council, Releases: v.releases}
	for _, want := range []int{1, 0} {
		if all := trash.List(t.Context()); len(all) != want {
			t.Errorf("%d snapshots in the trash, want %d", len(all), want)
		}
		b.Now = b.Now.Add(8 * requeststest.Day)
	}
}

// Only its request says which snapshots a release has deleted.
func TestTrashWithoutTheRequestIsInDoubt(t *testing.T) {
	b, _, _ := passedRequest(t)
	_, err := requests.CarryOut(t.Context(), b.Council, b.Only())
	b.Must(err)
	for node, seat := range b.Seats {
		b.Seats[node] = withoutRequests{seat}
	}
	if trash, err := visitOf(b).Trash(t.Context()); err != nil || trash.Doubt == nil {
		t.Errorf("%d snapshots in the trash, and no doubt: %v", len(trash.List(t.Context())), err)
	}
}

// The trash period begins when a member gets the certificate, so it is not over while most lack it.
func TestCertificateOfFewMembersIsInTheTrash(t *testing.T) {
	for _, holding := range []int{1, 2} {
		b, entry, release := passedRequest(t)
		certify(b, release, holding)
		liar := b.Vault.Members[1].Node.Public()
		b.Seats[liar] = namesEnd{b.Seats[liar], b, 1, 1}
		v := visitOf(b)
		v.learnReleases(t.Context())
		if all := (requests.Trash{Council: b.Council, Releases: v.releases}).List(t.Context()); len(all) != 1 {
			t.Errorf("%d members have the certificate: %d snapshots in the trash", holding, len(all))
		}
		if back, err := v.TakeBack(t.Context(), []ident.CID{entry}, b.Guardians[2]); err != nil || len(back) != 1 {
			t.Errorf("%d members have the certificate: %d are back: %v", holding, len(back), err)
		}
	}
}
