//go:build slow

package news

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/deletion/requests"
)

const checkEvery = 15 * time.Minute

// narrowRoute takes so many messages in each period.
type narrowRoute struct {
	takes, left int
	period      time.Duration
	refill      time.Time
	sent        []News
}

func (r *narrowRoute) routes() []Route {
	return []Route{{Pass: func(n News) error {
		if !time.Now().Before(r.refill) {
			r.left, r.refill = r.takes, time.Now().Add(r.period)
		}
		if r.left == 0 {
			return errors.New("too many messages")
		}
		r.left, r.sent = r.left-1, append(r.sent, n)
		return nil
	}}}
}

func begunFile(t *testing.T) SeenFile {
	t.Helper()
	file := SeenFile(filepath.Join(t.TempDir(), "seen"))
	if _, err := file.Unseen(nil); err != nil {
		t.Fatal(err)
	}
	return file
}

// someCases returns different requests.
func someCases(t *testing.T, count int) (all []*requests.Case) {
	t.Helper()
	v := ledgertest.NewVault("flood", 1)
	for i := range count {
		r, err := ledger.VerifyRequest(v.Request(v.Owner, ledger.RequestRelease, ident.SumDagCBOR([]byte{byte(i)})), v.ID())
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, &requests.Case{Request: r})
	}
	return all
}

// The owner's key enrols devices, which report other failed drills in every look.
func TestFreshDrillAlarmsUseUpNoRoute(t *testing.T) {
	t.Parallel()
	all := []News{{ID: "true", Kind: NewsRequest, Open: true, Case: &requests.Case{}}}
	for i := range ledger.MaxDrillReports * ledger.MaxDrills {
		all = append(all, News{ID: fmt.Sprint(i), Kind: "drill_failed", Open: true})
	}
	if now, _ := inTurns(all); now[0].ID != "true" && now[1].ID != "true" {
		t.Error("drill alarms go before the request")
	}
}

// flood returns fresh news of any kind but one, from any source.
func flood(rng *rand.Rand, but NewsKind, cases []*requests.Case) (all []News) {
	kinds := slices.DeleteFunc(append(NewsKinds(), "drill_failed"), func(k NewsKind) bool { return k == but })
	for range 100 {
		n := News{ID: fmt.Sprint(rng.Uint64()), Kind: kinds[rng.IntN(len(kinds))], Open: rng.IntN(4) > 0, Until: time.Now().Add(time.Duration(rng.IntN(1000)) * time.Hour)}
		n.Case = []*requests.Case{nil, cases[0], cases[rng.IntN(len(cases))]}[rng.IntN(3)]
		if rng.IntN(3) == 0 {
			n.namers = []ident.PublicKey{{byte(1 + rng.IntN(7))}}
		}
		all = append(all, n)
	}
	return all
}

// Whatever else is news, a route that takes anything hears of each kind and of its deadline.
func TestNoFloodSilencesARoute(t *testing.T) {
	t.Parallel()
	cases := someCases(t, ledger.MaxOpen)
	for seed, kind := range []NewsKind{NewsRequest, NewsRelease, NewsLastLook, NewsCharter, NewsRevoked, "drill_failed"} {
		synctest.Test(t, func(t *testing.T) {
			rng, file := rand.New(rand.NewPCG(uint64(seed), 0)), begunFile(t)
			route := &narrowRoute{takes: 1 + rng.IntN(2), period: time.Duration(1+rng.IntN(4)) * checkEvery}
			genuine := News{ID: "true", Kind: kind, Case: cases[0]}
			if genuine.Open = kind != NewsCharter && kind != NewsRevoked; genuine.Open {
				genuine.Until = time.Now().Add(72 * time.Hour)
			}
			from := rng.IntN(4)
			for check := range from + int((summaryPause+route.period)/checkEvery) + 1 {
				all := flood(rng, kind, cases)
				if check >= from {
					all = append(all, genuine)
				}
				if _, unkept := file.Deliver(all, route.routes()); unkept != nil {
					t.Fatal(unkept)
				}
				time.Sleep(checkEvery)
			}
			if !slices.ContainsFunc(route.sent, func(n News) bool {
				inTime := !genuine.Open || n.Open && !n.Until.IsZero() && !n.Until.After(genuine.Until)
				return n.ID == genuine.ID || strings.Contains(n.Text, " 1 "+string(kind)) && inTime
			}) {
				t.Errorf("seed %d: none of %d messages tells of the %s", seed, len(route.sent), kind)
			}
		})
	}
}

// A summary stands for no event, and a route that keeps up gets none.
func TestSummaryDisplacesNoNews(t *testing.T) {
	t.Parallel()
	for takes, want := range map[int]int{1: 4, 3: 3} {
		synctest.Test(t, func(t *testing.T) {
			file, route := begunFile(t), &narrowRoute{takes: takes, period: 24 * time.Hour}
			var failed error
			for range 4 {
				failed, _ = file.Deliver([]News{{ID: "a", Kind: NewsEnrolled}, {ID: "b", Kind: NewsEnrolled}, {ID: "c", Kind: NewsEnrolled}}, route.routes())
				time.Sleep(route.period)
			}
			if failed != nil || len(route.sent) != want {
				t.Errorf("%d a day: %d sent, %v", takes, len(route.sent), failed)
			}
		})
	}
}
