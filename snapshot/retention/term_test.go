package retention

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func nightly(first time.Time, count int) (all []Snapshot) {
	for i := range count {
		all = append(all, Snapshot{ID: fmt.Sprint(i), Time: first.AddDate(0, 0, i)})
	}
	return all
}

// A term ends with the last day on which the policy keeps the snapshot, unless the next backup takes its place.
func TestTermIsHowLongThePolicyKeeps(t *testing.T) {
	all := nightly(time.Date(2027, 11, 20, 2, 15, 0, 0, time.UTC), 1300)
	for _, p := range []Policy{{Daily: 120}, {Within: 1000 * time.Hour}, {Weekly: 5}, {Monthly: 3}, {Yearly: 2}, {Daily: 7, Weekly: 4, Monthly: 12}} {
		for _, d := range p.Apply(all[:100])[1:] {
			if d.Term.Until.IsZero() {
				continue
			}
			stays := func(n int) bool {
				return slices.ContainsFunc(p.Apply(all[:n]), func(o Decision) bool { return o.ID == d.ID && o.Stays() })
			}
			end := slices.IndexFunc(all, func(s Snapshot) bool { return !s.Time.Before(d.Term.Until) })
			if !stays(end) || stays(end+1) {
				t.Errorf("%+v: the snapshot of %v has the term %v", p, d.Time, d.Term.Until)
			}
		}
	}
}

func TestTermsWithoutAnEnd(t *testing.T) {
	all := nightly(time.Date(2027, 1, 30, 2, 0, 0, 0, time.UTC), 4)
	all[2].Tags = []string{"tax"}
	var got []Term
	for _, d := range (Policy{Monthly: All, Tags: [][]string{{"tax"}}}).Apply(all) {
		got = append(got, d.Term)
	}
	want := []Term{{Until: all[3].Time.Add(36 * time.Hour)}, {Endless: true}, {Endless: true}, {Endless: true}}
	if !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if d := (Policy{Last: 3}).Apply(all); slices.ContainsFunc(d, func(d Decision) bool { return d.Term != Term{} }) {
		t.Errorf("a count of snapshots has terms: %v", d)
	}
}

func TestBeyond(t *testing.T) {
	const quarter = 90 * 24 * time.Hour
	p := Policy{Hourly: 48, Daily: 365, Weekly: 4, Monthly: 12, Yearly: All, WithinWeekly: 2 * quarter, Tags: [][]string{{"tax"}}}
	if got, want := p.Beyond(quarter), []string{"daily", "within-weekly", "monthly", "yearly", "tag"}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
