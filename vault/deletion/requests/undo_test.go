//go:build slow

package requests_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// refusesUndo is a member that does not undo one release.
type refusesUndo struct {
	poll.Seat
	release ident.CID
}

func (s refusesUndo) Undo(ctx context.Context, vault ident.CID, undo ident.Signed) (ident.Signed, error) {
	if u, err := ledger.VerifyUndo(undo, vault); err != nil || u.Release == s.release {
		return ident.Signed{}, errors.Join(err, ledger.ErrTooLate)
	}
	return s.Seat.Undo(ctx, vault, undo)
}

// caseOf returns the case of a request, as a new session sees it.
func caseOf(b *requeststest.Chamber, request ident.Signed) requests.Case {
	b.T.Helper()
	r := releases.New(b.T.TempDir())
	b.Take(r, 0)
	_, err := releases.Learn(b.T.Context(), b.Council, r, nil, b.Charters())
	b.Must(err)
	cases, _, err := requests.Docket(b.T.Context(), b.Council, r)
	b.Must(err)
	k, err := requests.Find(cases, request.CID().Hex())
	b.Must(err)
	return k
}

func TestUndoGoesOnAfterARefusal(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	entry, segments := b.Snapshot("one", 2)
	request := b.Request(b.Vault.Owner, []ident.CID{entry})
	var done requests.Carried
	for one := range slices.Chunk(segments, 1) {
		b.Must(requests.ReleaseSegments(t.Context(), b.Council, caseOf(b, request), one, map[ident.CID]bool{}, &done))
	}
	for node, seat := range b.Seats {
		b.Seats[node] = refusesUndo{seat, slices.MinFunc(done.Releases, ident.CID.Compare)}
	}
	n, err := requests.Undo(t.Context(), b.Council, caseOf(b, request), b.Vault.Owner)
	if _, undone := b.Released(0); n != 1 || undone != 1 || !errors.Is(err, ledger.ErrTooLate) {
		t.Errorf("%d reported and %d undone: %v", n, undone, err)
	}
	if _, err := requests.Opine(t.Context(), b.Council, caseOf(b, request), ledger.Veto, b.Vault.Owner); !errors.Is(err, requests.ErrCarriedOut) {
		t.Errorf("a veto while one release stands: %v", err)
	}
}

// Two requests have released one snapshot. It is back only when both are undone.
func TestUndoNamesAnotherDeletion(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	entry, _ := b.Snapshot("one", 2)
	first := b.Request(b.Vault.Owner, []ident.CID{entry})
	b.Now = b.Now.Add(requeststest.Day)
	second := b.Request(b.Vault.Owner, []ident.CID{entry})
	for _, request := range []ident.Signed{first, second} {
		_, err := requests.CarryOut(t.Context(), b.Council, caseOf(b, request))
		b.Must(err)
	}
	n, err := requests.Undo(t.Context(), b.Council, caseOf(b, first), b.Vault.Owner)
	if n != 1 || err == nil || !strings.Contains(err.Error(), second.CID().Hex()[:8]) {
		t.Errorf("%d releases of the first request are undone: %v", n, err)
	}
	if _, err := requests.Undo(t.Context(), b.Council, caseOf(b, second), b.Vault.Owner); err != nil {
		t.Errorf("the second request: %v", err)
	}
}

// The other deletion is also named if no certificate has arrived.
func TestUndoNamesAnotherDeletionWithoutCertificates(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	entry, _ := b.Snapshot("one", 2)
	for range 2 {
		b.Now = b.Now.Add(requeststest.Day)
		_, err := requests.CarryOut(t.Context(), b.Council, caseOf(b, b.Request(b.Vault.Owner, []ident.CID{entry})))
		b.Must(err)
	}
	cases, _, err := requests.Docket(t.Context(), b.Council, releases.New(""))
	b.Must(err)
	n, err := requests.Undo(t.Context(), b.Council, cases[0], b.Vault.Owner)
	if n != 1 || err == nil || !strings.Contains(err.Error(), "also undo request "+cases[1].ID()[:8]) {
		t.Errorf("%d undone: %v", n, err)
	}
}

// signsNoUndo is a member that refuses every undo.
type signsNoUndo struct {
	poll.Seat
	why error
}

func (s signsNoUndo) Undo(context.Context, ident.CID, ident.Signed) (ident.Signed, error) {
	return ident.Signed{}, s.why
}

func TestFailedUndoNamesTheWayOut(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	entry, _ := b.Snapshot("one", 2)
	request := b.Request(b.Vault.Owner, []ident.CID{entry})
	_, err := requests.CarryOut(t.Context(), b.Council, caseOf(b, request))
	b.Must(err)
	k := caseOf(b, request)
	for _, c := range []struct {
		refusers int
		why      error
		renew    bool
	}{{2, ledger.ErrUnknownRequest, true}, {2, ledger.ErrTooLate, true}, {2, ledger.ErrClockDoubt, false}, {3, ledger.ErrTooLate, false}} {
		for _, m := range b.Council.InForce.Members[:c.refusers] {
			b.Seats[m.Node] = signsNoUndo{b.Seats[m.Node], c.why}
		}
		if _, err := requests.Undo(t.Context(), b.Council, k, b.Vault.Owner); err == nil || strings.Contains(err.Error(), "--renew") != c.renew {
			t.Errorf("%d refuse with %q: %v", c.refusers, c.why, err)
		}
	}
}

// keepsUndo is a member that keeps every undo and signs none.
type keepsUndo struct{ poll.Seat }

func (s keepsUndo) Undo(ctx context.Context, vault ident.CID, undo ident.Signed) (ident.Signed, error) {
	_, err := s.Seat.Undo(ctx, vault, undo)
	return ident.Signed{}, errors.Join(err, ledger.ErrTooLate)
}

func TestUnsignedUndoNamesTheWayOut(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	entry, _ := b.Snapshot("one", 2)
	request := b.Request(b.Vault.Owner, []ident.CID{entry})
	_, err := requests.CarryOut(t.Context(), b.Council, caseOf(b, request))
	b.Must(err)
	for node, seat := range b.Seats {
		b.Seats[node] = keepsUndo{seat}
	}
	if _, err := requests.Undo(t.Context(), b.Council, caseOf(b, request), b.Vault.Owner); err == nil || !strings.Contains(err.Error(), "--renew") {
		t.Errorf("no member signs: %v", err)
	}
}
