//go:build slow

package releases_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/releases"
)

// timeline collects expiries under a charter with 90 days.
type timeline struct {
	vault    *ledgertest.Vault
	by       ident.PrivateKey
	expiries []releases.Expiry
	made     map[ident.CID]time.Time
}

// expire adds a request at an hour for snapshots that are so many hours old, and returns it.
func (l *timeline) expire(hour int, ages ...int) ident.CID {
	at := ledgertest.Start().Add(time.Duration(hour) * time.Hour)
	var targets []ident.CID
	for _, age := range ages {
		id := ident.SumDagCBOR(fmt.Append(nil, len(l.made)))
		targets, l.made[id] = append(targets, id), at.Add(-time.Duration(age)*time.Hour)
	}
	k, err := ledger.NewCase(ledger.Case{Request: l.vault.Request(l.by, ledger.RequestExpiry, targets...)})
	if err != nil {
		panic(err)
	}
	l.expiries = append(l.expiries, releases.Expiry{Request: k.Asked(), At: at})
	return k.Asked().CID()
}

// job runs every so many hours between two days, and takes what some machines have made every step hours since.
func (l *timeline) job(from, to, every, step, machines int) {
	for hour := from * 24; hour < to*24; hour += every {
		var ages []int
		for i := range every / step * machines {
			ages = append(ages, 90*24+i/machines*step)
		}
		l.expire(hour, ages...)
	}
}

// monthly returns the ages of kept snapshots.
func monthly(count int) (ages []int) {
	for i := range count {
		ages = append(ages, (120+30*i)*24)
	}
	return ages
}

func TestFarLarger(t *testing.T) {
	split := func(l *timeline) (asked []ident.CID) {
		for i, age := range monthly(20) {
			asked = append(asked, l.expire(20*24+i, age))
		}
		return asked
	}
	whole := func(l *timeline) []ident.CID { return []ident.CID{l.expire(20*24, monthly(20)...)} }
	// kept lets go of a daily snapshot of each machine, and on some days of a weekly and a monthly one.
	kept := func(l *timeline, machines, longer int) {
		for d := range 31 {
			ages := []int{90 * 24, (100 + longer) * 24}
			if d%7 == 0 {
				ages = append(ages, (182+longer)*24)
			}
			if d%28 == 0 {
				ages = append(ages, (730+longer)*24)
			}
			l.expire(d*24, slices.Repeat(ages, machines)...)
		}
	}
	ownRules := func(l *timeline) {
		for i := range 12 {
			l.by = ledgertest.Key(fmt.Sprint("machine ", i))
			kept(l, 1, i)
		}
	}
	yearOfHours := func(l *timeline) {
		for hour := range 19 * 24 {
			l.expire(hour, 365*24)
		}
	}
	for name, c := range map[string]struct {
		job   func(*timeline)
		thief func(*timeline) []ident.CID
	}{
		"hourly":                   {job: func(l *timeline) { l.job(0, 20, 1, 1, 1) }},
		"twenty machines":          {job: func(l *timeline) { l.job(0, 3, 1, 1, 20) }},
		"nightly":                  {job: func(l *timeline) { l.job(0, 40, 24, 24, 1) }},
		"nightly of hourly":        {job: func(l *timeline) { l.job(0, 20, 24, 1, 2) }},
		"weekly":                   {job: func(l *timeline) { l.job(0, 40, 7*24, 1, 1) }},
		"more machines":            {job: func(l *timeline) { l.job(0, 20, 24, 24, 1); l.job(20, 25, 24, 24, 50) }},
		"a day off":                {job: func(l *timeline) { l.job(0, 20, 1, 1, 1); l.job(22, 23, 48, 1, 1) }},
		"weeklies and monthlies":   {job: func(l *timeline) { kept(l, 20, 0) }},
		"rules of their own":       {job: ownRules},
		"ten days":                 {job: func(l *timeline) { l.expire(0, monthly(10)...) }},
		"eleven days":              {func(*timeline) {}, func(l *timeline) []ident.CID { return []ident.CID{l.expire(0, monthly(11)...)} }},
		"thief stops the job":      {func(l *timeline) { l.job(0, 19, 1, 1, 1) }, whole},
		"thief stops old expiries": {yearOfHours, whole},
		"thief beside twenty":      {func(l *timeline) { l.job(0, 23, 4, 1, 20) }, whole},
		"thief without a job":      {func(*timeline) {}, whole},
		"thief beside hourly":      {func(l *timeline) { l.job(0, 23, 1, 1, 1) }, whole},
		"split without a job":      {func(*timeline) {}, split},
		"split beside hourly":      {func(l *timeline) { l.job(0, 23, 1, 1, 1) }, split},
		"split beside nightly":     {func(l *timeline) { l.job(0, 23, 24, 12, 1) }, split},
		"after a week of practice": {func(l *timeline) { l.job(13, 20, 24, 1, 9) }, whole},
	} {
		l := &timeline{by: ledgertest.Key("device"), made: map[ident.CID]time.Time{}, vault: ledgertest.NewVault("large", 4).Change("large", func(c *ledger.Charter) {
			c.Expiry = ledger.Expiry{After: 90 * 24 * 3600, Newer: 7}
		})}
		c.job(l)
		want := map[ident.CID]bool{}
		if c.thief != nil {
			for _, request := range c.thief(l) {
				want[request] = true
			}
		}
		got := releases.New("").FarLarger(poll.Council{InForce: l.vault.Charter, Now: ledgertest.Start},
			func(ident.CID) (ledger.Charter, bool) { return l.vault.Charter, true }, l.expiries,
			func(_ map[ident.CID]bool, since time.Time) map[ident.CID]time.Time {
				if !since.IsZero() && name == "rules of their own" || since.IsZero() && name == "hourly" {
					t.Errorf("%s: lanes are read down to %v", name, since)
				}
				made := maps.Clone(l.made)
				maps.DeleteFunc(made, func(_ ident.CID, at time.Time) bool { return at.Before(since) })
				return made
			})
		if !maps.Equal(got, want) {
			t.Errorf("%s: %d requests are news, want %d", name, len(got), len(want))
		}
	}
}
