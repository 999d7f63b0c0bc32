//go:build slow

package newstext

import (
	"context"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/news"
	"holdfast/vault/replica/releases"
)

// inventsRelease is a member that shows an honest one's cases, each with a release that does not exist.
type inventsRelease struct{ poll.Seat }

func (s inventsRelease) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	page, err := s.Seat.Cases(ctx, vault, after)
	for i, p := range page {
		k, err := ledger.ParseCase(p)
		if err != nil {
			return nil, err
		}
		k.Releases = []ident.CID{ident.SumDagCBOR([]byte("invented"))}
		if page[i], err = k.Encode(); err != nil {
			return nil, err
		}
	}
	return page, err
}

// An undo does not stop a waiting request, so a stranger and a liar must not turn the advice into one.
func TestInventedReleaseHidesNoVeto(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 0)
	target, _ := b.Snapshot("one", 1)
	liars, honest := b.SeatStranger()
	for _, m := range liars {
		b.Seats[m.Node.Public()] = inventsRelease{b.Seats[honest[0].Node.Public()]}
	}
	b.Request(b.Vault.Owner, []ident.CID{target}, 0)
	cases, _, err := requests.Docket(t.Context(), b.Council, releases.New(""))
	b.Must(err)
	ch := b.Vault.Charter
	all := news.Chronicle{Charters: []ledger.Charter{ch}, Cases: cases, Now: b.Now.Add(ch.Terms().Cooling - time.Hour)}.News()
	if len(all) != 2 {
		t.Fatalf("%d news, want the request and its reminder", len(all))
	}
	for _, n := range all {
		if text := NewsText(n); !strings.Contains(text, "holdfast release veto") || strings.Contains(text, "brought back") {
			t.Error(text)
		}
	}
}
