// Package healthtest makes the facts of a sound vault, and of one with each kind of concern. The tests of every
// outlet use the same list, so that a new kind reaches all of them.
package healthtest

import (
	"fmt"
	"strings"
	"time"

	"holdfast/health"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/drillbook"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// Now is the time of all facts.
func Now() time.Time { return time.Date(2027, 3, 14, 12, 0, 0, 0, time.UTC) }

// Healthy is a vault of 20 operators, with guardians, a relay, sources, a job and a drill.
func Healthy() health.Facts {
	now, ch := Now(), ledgertest.NewVault("short", 4).Charter
	f := health.Facts{
		Name: "shop", Vault: ch.ID(), Charter: ch, Unread: []news.News{},
		Standing: poll.Standing{Freshness: ledger.FreshProven, Answers: 20, Members: 20},
		Jobs:     []jobs.State{{Name: "nightly", Now: now, Runs: jobs.Runs{Started: now, Ended: now, Succeeded: now}}},
	}
	f.Status = status.Status{
		Asked: now, Withstands: 6, Report: custody.Report{Segments: 1, Shards: 20, Live: 20},
		Voters: replica.Voters{Members: 20, Quorum: 14, Able: 20},
		Reach:  status.Reach{Relayed: []status.Relayed{{Name: "op-3", Through: []string{"op-1"}}}},
	}
	for i := range 20 {
		name := fmt.Sprint("op-", i)
		f.Status.Holders = append(f.Status.Holders, status.HolderStatus{Operator: ledgertest.Key(name).Public(), Name: name, Shards: 1})
	}
	for _, name := range []string{"office", "till"} {
		f.Sources = append(f.Sources, catalog.Source{Device: name, Host: name, Paths: []string{strings.Repeat("/long", 30)}, Last: now})
	}
	f.Charter.Threshold, f.Charter.Secret, f.Charter.Guardians = 2, []byte{1}, nil
	for _, name := range []string{"Anna-Katharina", "Bartholomew", "Chandrasekhar"} {
		f.Charter.Guardians = append(f.Charter.Guardians, ledger.Guardian{Name: name})
		f.Status.Guardians = append(f.Status.Guardians, requests.Confirmed{Name: name, Time: now})
		f.Status.Told.Guardians = append(f.Status.Told.Guardians, requests.ToldGuardian{Name: name, Operators: []string{"op-1"}})
	}
	passed := ledger.Drill{Result: ledger.DrillPassed, Time: ledger.Millis(now)}
	f.Drills = drillbook.Standing{Now: now, Entries: []drillbook.Entry{{Device: "office", Drill: passed}}}
	return f
}
