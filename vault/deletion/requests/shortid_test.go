//go:build slow

package requests_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

// behindVoid is a member that lists void requests after its own, so many on each page.
type behindVoid struct {
	requeststest.StoreSeat
	void    [][]byte
	at      map[ident.CID]int // of the case behind a request
	perPage int
}

func (s behindVoid) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	if !after.Defined() {
		return s.StoreSeat.Cases(ctx, vault, after)
	}
	rest := s.void[s.at[after]:]
	return rest[:min(len(rest), s.perPage)], nil
}

// The words can void the owner's request, have it pruned or pushed off the list, and make another with the
// same short ID. Guardians who approve by that ID would approve the thief's. A list that is cut short by
// releases is ordinary, and only worth a warning.
func TestShortIDApprovesNoSubstitute(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 2)
	target, _ := b.Snapshot("one", 1)
	id := b.Request(b.Vault.Owner, []ident.CID{target}).CID().Hex()
	var void, released [][]byte
	at := map[ident.CID]int{}
	for i := range ledger.MaxVoid {
		r := b.Vault.DraftRequest(ledger.RequestRelease, target)
		r.Charter, r.Reason = target, fmt.Sprint(i)
		signed, err := ledger.SignRequest(b.Vault.Owner, r)
		b.Must(err)
		p, err := ledger.Case{Request: signed, First: r.Clock, State: ledger.StateVoid}.Encode()
		b.Must(err)
		void, at[signed.CID()] = append(void, p), i+1
		p, err = ledger.Case{Request: signed, First: r.Clock, State: ledger.StateCertified, Releases: []ident.CID{target}}.Encode()
		b.Must(err)
		released = append(released, p)
	}
	for name, row := range map[string]struct {
		members, void, perPage int
		released               bool
		want                   error
		warned                 bool
	}{
		"a few void ones":      {4, 3, 1, false, nil, false},
		"one liar":             {1, requests.MaxCasePages, 1, false, nil, false},
		"the list is cut":      {3, requests.MaxCasePages, 1, false, requests.ErrShortID, true},
		"years of expiry":      {4, requests.MaxCasePages, 1, true, nil, true},
		"members have dropped": {3, ledger.MaxVoid, ledger.MaxVoid, false, requests.ErrShortID, true},
	} {
		for i, m := range b.Vault.Members {
			seat := behindVoid{requeststest.StoreSeat{Store: b.Stores[i]}, nil, at, row.perPage}
			if row.released {
				seat.void = released[:row.void]
			} else if i < row.members {
				seat.void = void[:row.void]
			}
			b.Seats[m.Node.Public()] = seat
		}
		cases, _, err := requests.Collect(t.Context(), b.Council)
		b.Must(err)
		opine := func(ref string, stance ledger.Stance) error {
			k, err := requests.Find(cases, ref)
			b.Must(err)
			if got := k.MayBeSubstitute(); got != (row.warned && ref != id) {
				t.Errorf("%s: warning for %s: %v", name, ref, got)
			}
			_, err = requests.Opine(t.Context(), b.Council, k, stance, b.Guardians[0])
			return err
		}
		if err := opine(id[:8], ledger.Approve); !errors.Is(err, row.want) {
			t.Errorf("%s: approval by the short ID: %v", name, err)
		}
		if err := errors.Join(opine(id, ledger.Approve), opine(id[:8], ledger.Veto)); err != nil {
			t.Errorf("%s: approval by the whole ID, and veto by the short one: %v", name, err)
		}
	}
}
