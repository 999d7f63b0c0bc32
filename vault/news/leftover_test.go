//go:build slow

package news_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/news"
	"holdfast/vault/replica/releases"
)

// twoDeadlines is a request that deleted a snapshot on day 2 and freed a leftover on day 8, which is now.
// An undo is too late for the first release from day 9, and for the second from day 15.
type twoDeadlines struct {
	*requeststest.Chamber
	request ident.Signed
}

func newTwoDeadlines(t *testing.T) twoDeadlines {
	b := twoDeadlines{Chamber: requeststest.NewQuickChamber(t, 4)}
	one, _ := b.Snapshot("one", 2)
	two, _ := b.Snapshot("two", 1, 0)
	run := func() {
		k, _ := b.look(true)
		_, err := requests.CarryOut(t.Context(), b.Council, k)
		b.Must(err)
	}
	b.request = b.Request(b.Vault.Owner, []ident.CID{one})
	run()
	b.Now = b.Now.Add(2 * requeststest.Day)
	b.request = b.Request(b.Vault.Owner, []ident.CID{two})
	run()
	b.Now = b.Now.Add(6 * requeststest.Day)
	run()
	return b
}

func (b twoDeadlines) look(certificates bool) (requests.Case, map[news.NewsKind][]news.News) {
	ctx, r := b.T.Context(), releases.New(b.T.TempDir())
	if certificates {
		_, err := releases.Learn(ctx, b.Council, r, releases.Ask(ctx, b.Council, r)(), b.Charters())
		b.Must(err)
	}
	cases, _, err := requests.Docket(ctx, b.Council, r)
	b.Must(err)
	k, err := requests.Find(cases, b.request.CID().Hex())
	b.Must(err)
	c := news.Chronicle{Charters: []ledger.Charter{b.Vault.Charter}, Cases: []requests.Case{k}, Released: r.CertifiedAt, Now: b.Now}
	told := map[news.NewsKind][]news.News{}
	for _, n := range c.WithUndoEnds(ctx, b.Council).News() {
		told[n.Kind] = append(told[n.Kind], n)
	}
	return k, told
}

func TestEarliestDeadlineIsAnnounced(t *testing.T) {
	b := newTwoDeadlines(t)
	end := b.Now.Add(requeststest.Day)
	for _, reminders := range []int{1, 0} { // days 8 and 14
		for _, certificates := range []bool{true, false} {
			_, told := b.look(certificates)
			if len(told[news.NewsRelease]) != 2 || len(told[news.NewsLastLook]) != reminders {
				t.Errorf("certificates %v: %d releases, %d reminders", certificates, len(told[news.NewsRelease]), len(told[news.NewsLastLook]))
			}
			for _, n := range told[news.NewsRelease] {
				if !n.Until.Equal(end) || n.Open != b.Now.Before(end) {
					t.Errorf("certificates %v: open %v until %v, want %v", certificates, n.Open, n.Until, end)
				}
			}
		}
		b.Now = b.Now.Add(6 * requeststest.Day)
	}
}

func TestUndoneOnlyIfAllReleasesAre(t *testing.T) {
	for late, state := range map[bool]ledger.CaseState{false: ledger.StateUndone, true: ledger.StateCertified} {
		b := newTwoDeadlines(t)
		if late {
			b.Now = b.Now.Add(4 * requeststest.Day)
		}
		k, _ := b.look(true)
		if n, err := requests.Undo(t.Context(), b.Council, k, b.Vault.Owner); n == 0 || (err != nil) != late {
			t.Fatalf("late %v: %d undone: %v", late, n, err)
		}
		for _, certificates := range []bool{false, true} {
			k, told := b.look(certificates)
			if k.State != state || k.PartlyUndone != late || k.Due() || (len(told[news.NewsUndone]) == 0) != late {
				t.Errorf("late %v, certificates %v: %s (%s), due %v, %d undos announced", late, certificates, k.State, k.Why, k.Due(), len(told[news.NewsUndone]))
			}
			_, err := requests.Opine(t.Context(), b.Council, k, ledger.Veto, b.Vault.Owner)
			if errors.Is(err, requests.ErrCarriedOut) != late {
				t.Errorf("late %v, certificates %v: veto: %v", late, certificates, err)
			}
		}
	}
}
