package backupwatch

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/p2p/network"
	"holdfast/placement/margin"
)

var monday = time.Date(2027, 3, 1, 3, 30, 0, 0, time.UTC)

// vaultWith returns a member's vault whose newest backup is of monday less some time.
func vaultWith(ago, every time.Duration, count int) Stored {
	s := Stored{Vault: Vault{ID: ago.String()}, Member: true, CaughtUp: true, History: &History{}}
	for i := range count {
		at := monday.Add(-ago - time.Duration(i)*every)
		s.History.add(History{Backup{ident.SumDagCBOR([]byte(at.String())), at}, []time.Time{at}})
	}
	return s
}

func factsOf(after time.Duration, vaults ...Stored) Facts {
	cafe := Owner{Participant: network.Participant{Name: "cafe", Label: "cafe", State: network.Current}, Claims: len(vaults) > 0, Vaults: vaults}
	return Facts{Now: monday.Add(after), ClockTrusted: true, VaultsListed: true, Owners: []Owner{cafe}}
}

func stateIn(f Facts) State {
	r, _ := Judge(f, nil)
	return r.Participants[0].State
}

func TestWhenAParticipantIsMarkedAndSilent(t *testing.T) {
	for name, c := range map[string]struct {
		vaults         []Stored
		missed, silent time.Duration
	}{
		"the first backup": {[]Stored{vaultWith(0, day, 1)}, 27 * time.Hour, 3 * day},
		"daily":            {[]Stored{vaultWith(0, day, 30)}, 27 * time.Hour, 3 * day},
		"hourly":           {[]Stored{vaultWith(0, time.Hour, 300)}, 6 * time.Hour, 3 * day},
		"weekly":           {[]Stored{vaultWith(0, 7*day, 9)}, 7*day + 3*time.Hour, 21 * day},
		"after a move":     {[]Stored{vaultWith(7*day, 7*day, 9), vaultWith(0, day, 1)}, 7*day + 3*time.Hour, 21 * day},
		"an old vault":     {[]Stored{vaultWith(400*day, day, 9), vaultWith(0, day, 90)}, 27 * time.Hour, 3 * day},
		"a second week":    {[]Stored{vaultWith(0, 7*day, 2)}, 7*day + 3*time.Hour, 21 * day},
		"monthly, twice":   {[]Stored{vaultWith(0, 30*day, 9), vaultWith(time.Hour, 30*day, 9)}, 30*day + 3*time.Hour, 90 * day},
		"two past outages": {[]Stored{vaultWith(0, day, 3), vaultWith(8*day, day, 9), vaultWith(26*day, day, 9)}, 27 * time.Hour, 3 * day},
		"an early outage":  {[]Stored{vaultWith(0, day, 2), vaultWith(5*day, day, 1)}, 27 * time.Hour, 3 * day},
		"a new, empty one": {[]Stored{vaultWith(0, day, 9), vaultWith(0, day, 0)}, 27 * time.Hour, 3 * day},
	} {
		for after, want := range map[time.Duration]State{c.missed: OnTime, c.missed + 1: Missed, c.silent + leeway: Missed, c.silent + leeway + 1: Silent, 3000 * day: Silent} {
			if got := stateIn(factsOf(after, c.vaults...)); got != want {
				t.Errorf("%s, after %v: %s, not %s", name, after, got, want)
			}
		}
	}
}

// The backups of a shop that closes for nights and weekends end up to two hours late. It falls silent on a Thursday.
func TestClosingTimesAreNoSilence(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for name, hours := range map[string][]int{"each evening": {18}, "each hour": {8, 9, 10, 11, 12, 13, 14, 15, 16, 17}} {
		v, end := vaultWith(0, day, 0), monday.Add(8*week+3*day).Truncate(day)
		for at := monday.Truncate(day); at.Before(end); at = at.Add(time.Hour) {
			got := stateIn(factsOf(at.Sub(monday), v))
			isKnown := at.Sub(monday) > week+day
			if isLate := isKnown && got != OnTime; isLate || got == Silent {
				t.Fatalf("%s: %s on %s", name, got, at.Format(time.ANSIC))
			}
			isClosed := at.Weekday() == time.Saturday || at.Weekday() == time.Sunday
			if !isClosed && slices.Contains(hours, at.Hour()) {
				made := at.Add(time.Duration(random.IntN(120)) * time.Minute)
				v.History.add(History{Backup{Time: made}, []time.Time{made}})
			}
		}
		for after, want := range map[time.Duration]State{day: Missed, 3 * day: Silent, 10 * day: Silent} {
			if got := stateIn(factsOf(end.Sub(monday)+after, v)); got != want {
				t.Errorf("%s, %v after Thursday has begun: %s, not %s", name, after, got, want)
			}
		}
	}
}

// A shop's first backup is made by hand at any hour of the week, and its timer makes the others, up to two hours late.
func TestFalseAlarmsOfTheFirstWeeks(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for name, c := range map[string]struct {
		days []time.Weekday
		most int
	}{
		"weekdays": {[]time.Weekday{time.Monday, time.Tuesday, time.Wednesday, time.Thursday, time.Friday}, 0},
		"weekly":   {[]time.Weekday{time.Sunday}, 1}, // at first, it looks like a daily one that has stopped
	} {
		for first := monday; first.Before(monday.Add(week)); first = first.Add(5 * time.Hour) {
			v, alarms := vaultWith(monday.Sub(first), day, 1), 0
			for due := monday.Truncate(day).Add(22 * time.Hour); due.Before(monday.Add(6 * week)); due = due.Add(day) {
				if due.Before(first) || !slices.Contains(c.days, due.Weekday()) {
					continue
				}
				made := due.Add(time.Duration(random.IntN(120)) * time.Minute)
				if stateIn(factsOf(made.Sub(monday), v)) == Silent {
					alarms++
				}
				v.History.add(History{Backup{Time: made}, []time.Time{made}})
			}
			if alarms > c.most {
				t.Errorf("%s from %s: %d alarms", name, first.Format(time.ANSIC), alarms)
			}
		}
	}
}

func TestNoAlarmOnWhatTheNodeDoesNotKnow(t *testing.T) {
	for name, c := range map[string]struct {
		change func(f *Facts, o *Owner)
		want   State
	}{
		"no vault":            {func(_ *Facts, o *Owner) { o.Claims, o.Vaults = false, nil }, None},
		"no backup":           {func(_ *Facts, o *Owner) { o.Vaults[0].History = &History{} }, None},
		"removed":             {func(_ *Facts, o *Owner) { o.State = network.Removed }, Removed},
		"a clock in doubt":    {func(f *Facts, _ *Owner) { f.ClockTrusted = false }, Unknown},
		"a missing disk":      {func(f *Facts, o *Owner) { f.VaultsListed, o.Vaults = false, nil }, Unknown},
		"the node was off":    {func(_ *Facts, o *Owner) { o.Vaults[0].CaughtUp = false }, Unknown},
		"an unread ledger":    {func(_ *Facts, o *Owner) { o.Vaults = append(o.Vaults, Stored{Member: true}) }, Unknown},
		"only at other nodes": {func(_ *Facts, o *Owner) { o.Vaults = nil }, Elsewhere},
		"a move to others":    {func(_ *Facts, o *Owner) { o.Vaults = append(o.Vaults, Stored{Created: monday}) }, Elsewhere},
		"a move from others":  {func(_ *Facts, o *Owner) { o.Vaults = append(o.Vaults, Stored{Created: time.Time{}.Add(-day)}) }, Silent},
		"its node is leaving": {func(_ *Facts, o *Owner) { o.State = network.Departed }, Silent},
	} {
		f := factsOf(9*day, vaultWith(0, day, 5))
		c.change(&f, &f.Owners[0])
		r, alarms := Judge(f, nil)
		if got := r.Participants[0].State; got != c.want || (len(alarms) > 0) != (got == Silent) {
			t.Errorf("%s: %s with %d alarms, not %s", name, got, len(alarms), c.want)
		}
	}
}

func TestOlderVaultsStandBelowTheNewest(t *testing.T) {
	held := Stored{Vault: Vault{ID: "held"}}
	r, _ := Judge(factsOf(0, held, vaultWith(time.Hour, day, 1), vaultWith(0, day, 1), vaultWith(day, day, 1)), nil)
	var ids, older []string
	for _, row := range r.Rows() {
		ids = append(ids, row.ID)
		if row.Older {
			older = append(older, row.ID)
		}
	}
	if !slices.Equal(ids, []string{"0s", "1h0m0s", "24h0m0s", "held"}) || !slices.Equal(older, ids[1:3]) {
		t.Errorf("the rows are %v, and the older ones %v", ids, older)
	}
}

func TestFindings(t *testing.T) {
	in := func(s State) Participant { return Participant{Label: s.Text(), State: s} }
	weak := Vault{Margin: &margin.Report{Level: margin.Reduced}}
	evicted := Vault{Margin: weak.Margin, Evicted: true}
	for _, c := range []struct {
		report      Report
		needsPerson bool
		want        []string
	}{
		{Report{Participants: []Participant{in(None)}}, false, nil},
		{Report{Participants: []Participant{in(OnTime), {State: Removed, Vaults: []Vault{weak, weak}}}, Unclaimed: []Vault{evicted}}, false, []string{"all back up on time"}},
		{Report{Participants: []Participant{in(OnTime), in(None), in(Elsewhere)}}, false, []string{"1 of 3 backs up on time"}},
		{Report{Participants: []Participant{in(OnTime), in(Unknown), in(Missed), in(Silent)}, Unclaimed: []Vault{weak}}, true, []string{
			"silent has stopped backing up", "missed has missed a backup", "the margin of 1 vault is reduced", "this node cannot judge the backups of unknown",
		}},
	} {
		var got []string
		for _, f := range c.report.Findings() {
			got = append(got, f.Text)
			if f.NeedsPerson != c.needsPerson || f.NeedsPerson == (f.Next.IsZero()) {
				t.Errorf("%+v", f)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
