//go:build slow

package visit

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/news"
)

// A guardian hears of an expiry that the words request and of a large one, and of no other. A device finds the same.
func TestUnusualExpiryIsNews(t *testing.T) {
	effort.Slow(t)
	const day = requeststest.Day
	j := requeststest.NewJob(t, 8*day)
	for range 30 {
		j.Backup(day)
	}
	want := map[ident.CID]bool{}
	check := func() {
		t.Helper()
		items, err := visitOf(j.Chamber).News(t.Context())
		j.Must(err)
		got := map[ident.CID]bool{}
		for _, n := range items {
			if n.Kind == news.NewsRelease && n.Open {
				got[n.Case.Request.CID()] = true
			}
		}
		if !maps.Equal(got, want) {
			t.Errorf("%d deletions are news, want %d", len(got), len(want))
		}
		j.Backup(day)
	}
	j.Expire(j.Lane.Key, 1)
	check()
	want[j.Expire(j.Vault.Owner, 1)] = true
	check()
	large := map[ident.CID]bool{}
	for range 4 {
		large[j.Expire(j.Lane.Key, 4)] = true
	}
	maps.Copy(want, large)
	if got := j.Sync(t.TempDir()).Unusual(j.Council, j.Lanes(), j.Charters()); !maps.Equal(got, large) {
		t.Errorf("a device finds %d of %d requests unusual", len(got), len(large))
	}
	check()
}

// shortLanes sends a few links at a time, notes if a device's first is asked for, and may lie.
type shortLanes struct {
	laneReader
	device ident.PublicKey
	bottom *atomic.Bool
	lies   bool
}

func (s shortLanes) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	if lane == s.device && from == 1 {
		s.bottom.Store(true)
	}
	page, err := s.laneReader.Links(ctx, vault, lane, from, min(limit, 10))
	if s.lies && len(page) > 1 {
		page = slices.Repeat(page[:1], len(page))
	}
	return page, err
}

// A job that catches up is no news, and a guardian finds that out without reading the lane's beginning.
func TestSteadyJobIsJudgedByRecentEntries(t *testing.T) {
	effort.Slow(t)
	j := requeststest.NewJob(t, 8*requeststest.Day)
	for range 70 {
		j.Backup(requeststest.Day)
	}
	j.Live = nil // these are kept
	for range 24 {
		j.Backup(time.Hour)
	}
	j.Now = j.Now.Add(8 * requeststest.Day)
	j.Backup(time.Minute)
	j.Expire(j.Lane.Key, 20)
	v, bottom := visitOf(j.Chamber), new(atomic.Bool)
	v.lanes = func(m ledger.Member) laneReader {
		i := slices.Index(j.Vault.Charter.Members, m)
		return shortLanes{storeLanes{j.Stores[i]}, j.Lane.Key.Public(), bottom, i == 0}
	}
	items, err := v.News(t.Context())
	if err != nil || bottom.Load() || slices.Contains(kindsOf(items), news.NewsRelease) {
		t.Errorf("news %v, read from the beginning: %v, %v", kindsOf(items), bottom.Load(), err)
	}
}
