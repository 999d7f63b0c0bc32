//go:build slow

package commandtest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/typed"
	"holdfast/recovery/dbrestore"
	"holdfast/snapshot/dblog"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/local"
)

func TestStatusAndAMoveNameADatabasesSeconds(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	s := newLogShop(t, testnet.Config{})
	s.prints(exit.Attention, []string{"status", "--exit-code"}, "orders  no second can be restored yet", "holdfast-log-orders --only silence")
	s.last.First = time.Now().Unix() // the base is of this second
	first := s.nextSecond()
	s.send([]byte("a"), first)
	s.prints(exit.Done, []string{"status", "--exit-code"}, "orders  any second from "+typed.FormatTime(first))

	var last time.Time
	s.await("a gap", func() bool { last = time.Now().Truncate(time.Second); return last.Sub(first) > 11*time.Second })
	s.last.Since = last.Unix()
	s.send([]byte("b"), last)
	seconds := "from " + typed.FormatTime(first) + " to " + typed.FormatTime(last)
	s.prints(exit.Done, []string{"status", "--metrics-textfile", s.Path("status.prom")},
		"orders  any second "+seconds, "but not from "+typed.FormatTime(first.Add(time.Second))+" to "+typed.FormatTime(last.Add(-time.Second)))
	s.Has(s.Read(s.Path("status.prom")), `holdfast_status_log_age_seconds{vault="shop",database="orders"}`)
	s.prints(exit.Done, []string{"status", "--json"}, `"databases":[{"name":"orders","from":`, `"gaps":[{"from":`)
	s.listsTheSameFromItsCache(last)
	s.Must(s.store.Close(s.Context()))

	out, errs := s.Run(0, "vault", "move", "--yes", "--kit", s.Path("new-kit.txt"))
	said := strings.Join(strings.Fields(out+errs), " ")
	s.Has(said, "Only the old vault can restore the seconds of database orders "+seconds, "let no operator evict the old vault")
	s.prints(exit.Done, []string{"status"}, "orders  no second can be restored yet")
	out, _ = s.Run(0, "status", "--vault", "shop-old")
	s.Has(strings.Join(strings.Fields(out), " "), "which count until", "vault move --late")
	s.restores(exit.Done, "ab", "restore", "--vault", "shop-old")
	s.Run(0, "vault", "move", "--late")
}

// listsTheSameFromItsCache sets the clock so that the cache ends at each second around the last record.
func (s *logShop) listsTheSameFromItsCache(last time.Time) {
	home, err := cli.Home()
	s.Must(err)
	session, err := vault.Open(s.Context(), home, "shop", local.Options{Reads: true})
	s.Must(err)
	defer session.Close()
	standing, err := session.Replica.Sync(s.Context())
	s.Must(err)
	src := dbrestore.AtNodes(session.Catalog, standing)
	defer src.Close()
	whole, err := src.List(s.Context())
	s.Must(err)
	for offset := -13 * time.Second; offset < 5*time.Second; offset += time.Second {
		got, err := src.ListCached(s.Context(), session.Replica, last.Add(15*time.Minute+offset))
		isSame := func(a, b dblog.Span) bool { return a.From.Equal(b.From) && a.To.Equal(b.To) }
		if err != nil || len(got) != 1 || !slices.EqualFunc(got[0].Spans, whole[0].Spans, isSame) {
			s.Errorf("at %v: %v, %v; without the cache: %v", offset, got, err, whole)
		}
	}
}
