//go:build slow

package requests_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// slowLine is a member whose cases arrive at 600 KiB within poll.AskLimit.
type slowLine struct{ requeststest.StoreSeat }

func (s slowLine) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	page, err := s.StoreSeat.Cases(ctx, vault, after)
	select {
	case <-time.After(poll.AskLimit * time.Duration(len(slices.Concat(page...))) / (600 << 10)):
		return page, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// The owner's key asks for a deletion, and then for more than arrives in the usual time. The request must
// still be listed, or it could not be vetoed.
func TestLargeRequestsHideNoOpenOne(t *testing.T) {
	effort.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		b := requeststest.NewChamber(t, 4, 0)
		entry, _ := b.Snapshot("one", 1)
		request := b.Request(b.Vault.Owner, []ident.CID{entry})
		b.Now = b.Now.Add(time.Hour)
		for i := range 4 {
			targets := make([]ident.CID, ledger.MaxTargets)
			for j := range targets {
				targets[j] = ident.SumDagCBOR(fmt.Append(nil, i, j))
			}
			b.Request(b.Vault.Owner, targets)
		}
		for node, s := range b.Seats {
			b.Seats[node] = slowLine{s.(requeststest.StoreSeat)}
		}
		cases, st, err := requests.Collect(t.Context(), b.Council)
		if err != nil || st.Answers != 4 {
			t.Fatalf("%d members answered: %v", st.Answers, err)
		}
		if k, err := requests.Find(cases, request.CID().Hex()); err != nil || !k.State.Open() {
			t.Errorf("the request is %q: %v", k.State, err)
		}
	})
}

// flood makes requests of 170 KiB, each newer than all before it.
func flood(b *requeststest.Chamber, count int) (made []ident.Signed) {
	targets := make([]ident.CID, ledger.MaxTargets)
	for j := range targets {
		targets[j] = ident.SumDagCBOR(fmt.Append(nil, j))
	}
	for range count {
		b.Now = b.Now.Add(time.Second)
		made = append(made, b.Request(b.Vault.Owner, targets))
	}
	return made
}

// ownerVetoes gives the owner's veto to one member.
func ownerVetoes(b *requeststest.Chamber, s poll.Seat, request ident.CID) error {
	veto, err := ledger.SignOpinion(b.Vault.Owner, ledger.Veto, ledger.Opinion{
		Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Request: request, Clock: ledger.Millis(b.Now),
	})
	if err != nil {
		return err
	}
	return s.Opine(b.T.Context(), b.Vault.ID(), ledger.Veto, veto)
}

// timedPages is a member whose pages of cases each take the time that delay returns.
type timedPages struct {
	poll.Seat
	delay func(page [][]byte) time.Duration
}

func (s timedPages) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	page, err := s.Seat.Cases(ctx, vault, after)
	select {
	case <-time.After(s.delay(page)):
		return page, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Vetoed requests and their vetoes can be more than any line carries. They hide neither an open request nor
// a release.
func TestVetoedFloodHidesNothing(t *testing.T) {
	effort.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		b := requeststest.NewQuickChamber(t, 4)
		one, _ := b.Snapshot("one", 1)
		two, _ := b.Snapshot("two", 1)
		released := b.Request(b.Vault.Owner, []ident.CID{one})
		_, err := requests.CarryOut(t.Context(), b.Council, b.Only())
		b.Must(err)
		open, vetoed := b.Request(b.Vault.Owner, []ident.CID{two}), flood(b, 4)
		for node, s := range b.Seats {
			for _, request := range vetoed {
				b.Must(ownerVetoes(b, s, request.CID()))
			}
			b.Seats[node] = timedPages{s, func(page [][]byte) time.Duration {
				if slices.ContainsFunc(page, func(p []byte) bool { return bytes.Contains(p, vetoed[0].Object) }) {
					return time.Hour // stands for the rest of the flood
				}
				return 0
			}}
		}
		r := releases.New(t.TempDir())
		b.Take(r, 0)
		if r.Explained(b.Now) == nil {
			t.Error("a release without its request goes unmentioned")
		}
		_, err = releases.Learn(t.Context(), b.Council, r, nil, b.Charters())
		b.Must(errors.Join(err, r.Explained(b.Now)))
		cases, _, err := requests.Docket(t.Context(), b.Council, r)
		b.Must(err)
		for id, want := range map[ident.CID]ledger.CaseState{open.CID(): ledger.StatePassed, released.CID(): ledger.StateCertified} {
			if k, err := requests.Find(cases, id.Hex()); err != nil || k.State != want {
				t.Errorf("a request is %q, not %s: %v", k.State, want, err)
			}
		}
	})
}

// One large request makes the first page longer than arrives in the usual time.
func TestLargeFirstPageHidesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := requeststest.NewChamber(t, 4, 0)
		entry, _ := b.Snapshot("one", 1)
		b.Request(b.Vault.Owner, []ident.CID{entry})
		for node, s := range b.Seats {
			b.Seats[node] = timedPages{s, func(page [][]byte) time.Duration { return 2 * poll.AskLimit * time.Duration(len(page)) }}
		}
		if k := b.Unspread(); len(k.Views) != 4 {
			t.Errorf("%d members are heard", len(k.Views))
		}
	})
}

// A page starts behind the request that ended the one before. The owner's key vetoes that request in between,
// which moves it behind the open ones.
func TestRequestThatMovesHidesNoOpenOne(t *testing.T) {
	effort.Slow(t)
	b := requeststest.NewChamber(t, 4, 0)
	entry, _ := b.Snapshot("one", 1)
	request := b.Request(b.Vault.Owner, []ident.CID{entry})
	flood(b, 4)
	for node, s := range b.Seats {
		var once sync.Once
		b.Seats[node] = timedPages{s, func(page [][]byte) time.Duration {
			once.Do(func() {
				last, err := ledger.ParseCase(page[len(page)-1])
				if err = errors.Join(err, ownerVetoes(b, s, last.Asked().CID())); err != nil {
					t.Error(err)
				}
			})
			return 0
		}}
	}
	cases, _, err := requests.Collect(t.Context(), b.Council)
	b.Must(err)
	if _, err := requests.Find(cases, request.CID().Hex()); err != nil {
		t.Error(err)
	}
}
