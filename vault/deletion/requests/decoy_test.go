//go:build slow

package requests_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// showing is a member that shows one page of cases of its own choice.
type showing struct {
	poll.Seat
	page [][]byte
}

func (s showing) Cases(_ context.Context, _, after ident.CID) ([][]byte, error) {
	if after.Defined() {
		return nil, nil
	}
	return s.page, nil
}

// distant is an honest member that takes a second for a request, and so long for an opinion.
type distant struct {
	poll.Seat
	opinion time.Duration
}

func travel(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err()
}

func (d distant) Request(ctx context.Context, vault ident.CID, request, successor ident.Signed) error {
	if err := travel(ctx, time.Second); err != nil {
		return err
	}
	return d.Seat.Request(ctx, vault, request, successor)
}

func (d distant) Opine(ctx context.Context, vault ident.CID, stance ledger.Stance, opinion ident.Signed) error {
	if err := travel(ctx, d.opinion); err != nil {
		return err
	}
	return d.Seat.Opine(ctx, vault, stance, opinion)
}

// vetoedCase is a request with the owner's veto, listed twice, as a liar shows it.
func vetoedCase(b *requeststest.Chamber, request ident.Signed, first time.Time) []byte {
	veto, err := ledger.SignOpinion(b.Vault.Owner, ledger.Veto, ledger.Opinion{
		Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Request: request.CID(), Clock: ledger.Millis(b.Now),
	})
	b.Must(err)
	p, err := ledger.Case{Request: request, Vetoes: []ident.Signed{veto, veto}, First: ledger.Millis(first), State: ledger.StateVetoed}.Encode()
	b.Must(err)
	return p
}

// A thief vetoes his own request at a liar alone. The liar also shows requests that the others refuse,
// more than can be handed over in one look. Either the veto reaches the others, or the request is open.
func TestVetoThatOnlyALiarHas(t *testing.T) {
	for opinion, want := range map[time.Duration]ledger.CaseState{time.Second: ledger.StateVetoed, time.Hour: ledger.StateRequested} {
		synctest.Test(t, func(t *testing.T) {
			b := requeststest.NewChamber(t, 4, 0)
			target, _ := b.Snapshot("a", 1)
			request := b.Request(b.Vault.Owner, []ident.CID{target})
			page := [][]byte{vetoedCase(b, request, b.Now)}
			for i := range int64(12) {
				decoy, err := ledger.SignRequest(b.Vault.Owner, ledger.Request{
					Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Kind: ledger.RequestExpiry, Targets: []ident.CID{target}, Clock: i + 1,
				})
				b.Must(err)
				page = append(page, vetoedCase(b, decoy, b.Now.Add(time.Hour)))
			}
			for i, m := range b.Vault.Members {
				node := m.Node.Public()
				if b.Seats[node] = (distant{b.Seats[node], opinion}); i == 0 {
					b.Seats[node] = showing{b.Seats[node], page}
				}
			}
			cases, _, err := requests.Docket(t.Context(), b.Council, releases.New(t.TempDir()))
			b.Must(err)
			k := cases[slices.IndexFunc(cases, func(k requests.Case) bool { return k.Request.CID() == request.CID() })]
			held, err := b.Stores[1].Cases(b.Vault.ID(), ident.CID{}, 0)
			b.Must(err)
			honest, err := ledger.ParseCase(held[0])
			b.Must(err)
			if k.State != want || k.State.Open() != honest.State.Open() || k.Vetoes[0].Kept != 1 {
				t.Errorf("shown as %s (%s) with the veto at %d members; an honest member says %s", k.State, k.Why, k.Vetoes[0].Kept, honest.State)
			}
		})
	}
}

// The thief has seated a stranger, who with a liar makes f+1 that have his veto. Newer requests, vetoed in the
// same way, use up the time for handing it to the honest members. They would consent, so it is open.
func TestVetoThatOnlyAStrangerAndALiarHave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := requeststest.NewChamber(t, 4, 0)
		target, segments := b.Snapshot("a", 1)
		liars, honest := b.SeatStranger()

		request := b.Request(b.Vault.Owner, []ident.CID{target})
		page := [][]byte{vetoedCase(b, request, b.Now)}
		for range poll.AskLimit / time.Second {
			b.Now = b.Now.Add(time.Minute)
			page = append(page, vetoedCase(b, b.Request(b.Vault.Owner, []ident.CID{target}), b.Now))
		}
		liar := showing{b.Seats[liars[1].Node.Public()], page}
		b.Seats[liars[0].Node.Public()], b.Seats[liars[1].Node.Public()] = liar, liar
		for _, m := range honest {
			b.Seats[m.Node.Public()] = distant{b.Seats[m.Node.Public()], 1500 * time.Millisecond}
		}
		b.Now = b.Now.Add(30 * requeststest.Day)
		cases, _, err := requests.Docket(t.Context(), b.Council, releases.New(t.TempDir()))
		b.Must(err)
		_, err = b.Stores[0].Consent(b.Vault.ID(), ident.PublicKey{}, b.Vault.Release(request.CID(), segments...))
		b.Must(err)
		if k := cases[len(cases)-1]; k.Request.CID() != request.CID() || !k.NeedsAttention() {
			t.Errorf("an honest member consents to a request that is shown as %s (%s)", k.State, k.Why)
		}
		if k := cases[0]; k.State != ledger.StateVetoed {
			t.Errorf("a veto that has reached all members is shown as %s (%s)", k.State, k.Why)
		}
	})
}
