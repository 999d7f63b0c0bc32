package releases

import (
	"cmp"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// This file holds the rule of when automatic expiry is far larger than usual. A job takes snapshots as they come due,
// and now and then a weekly or monthly one: those of a few days, however many machines it serves. What keep rules
// have kept is of many days. The rule adds up a day's requests, so splitting one does not help, and nothing that a
// key did before raises the bar.
//
// SPEC: Automatic expiry is far larger than usual if, within 23 hours, one key's requests take old snapshots that were
// made on more than 10 different days. A snapshot is old 3 days after `after`. If `after` is under 8 days, an eighth
// of it stands for a day.

const (
	day = 24 * time.Hour

	largeDays = 10
	// ownDays is within how many days of coming due a job takes snapshots. They are old after that.
	ownDays = 3
)

// Expiry is a request for automatic expiry that was carried out.
type Expiry struct {
	Request ledger.Request
	At      time.Time
}

// expired is an Expiry with the `after` of its charter.
type expired struct {
	Expiry
	after time.Duration
}

// Made returns when some snapshots were made, as far as that is known. It may leave out those from before since.
type Made func(snapshots map[ident.CID]bool, since time.Time) map[ident.CID]time.Time

// FarLarger returns the requests that are part of an expiry far larger than usual. Unproved adds
// requests without a certificate. Made is asked for old snapshots only if their number leaves the answer open.
func (r *Set) FarLarger(c poll.Council, charters CharterBy, unproved []Expiry, made Made) map[ident.CID]bool {
	large := largeAmong(sortExpiries(charters, append(r.certifiedExpiries(c), unproved...)), nil)
	if len(large) > 0 {
		first := slices.MinFunc(large, func(a, b expired) int { return a.oldBefore().Compare(b.oldBefore()) })
		large = largeAmong(large, made(targetsOf(large), first.oldBefore()))
	}
	if len(large) > 0 {
		large = largeAmong(large, made(targetsOf(large), time.Time{}))
	}
	out := map[ident.CID]bool{}
	for _, e := range large {
		out[e.Request.CID()] = true
	}
	return out
}

func targetsOf(some []expired) map[ident.CID]bool {
	out := map[ident.CID]bool{}
	for _, e := range some {
		for _, target := range e.Request.Targets {
			out[target] = true
		}
	}
	return out
}

// day is what stands for one.
func (e expired) day() time.Duration { return max(time.Millisecond, min(day, e.after/8)) }

// period is a little less than a day, so that it does not hold two runs of a nightly job.
func (e expired) period() time.Duration { return e.day() - e.day()/24 }

func (e expired) oldBefore() time.Time { return e.At.Add(-e.after - ownDays*e.day()) }

// madeOn is a day. A snapshot whose time is not known counts as old, and as a day of its own.
type madeOn struct {
	day     int64
	unknown ident.CID
}

// oldDays returns the day of each old target.
func (e expired) oldDays(made map[ident.CID]time.Time) (days []madeOn) {
	for _, target := range e.Request.Targets {
		if at := made[target]; at.IsZero() {
			days = append(days, madeOn{unknown: target})
		} else if at.Before(e.oldBefore()) {
			days = append(days, madeOn{day: ledger.Millis(at) / e.day().Milliseconds()})
		}
	}
	return days
}

// largeAmong returns those of some sorted expiries that take old snapshots in a period with too many days.
// More times in made can only shorten the result.
func largeAmong(all []expired, made map[ident.CID]time.Time) (large []expired) {
	days, inPeriod := make([][]madeOn, len(all)), map[madeOn]int{}
	first, next := 0, 0 // of the period; to be considered for large
	for i, e := range all {
		for ; first < i && (all[first].Request.By != e.Request.By || e.At.Sub(all[first].At) >= e.period()); first++ {
			for _, d := range days[first] {
				if inPeriod[d]--; inPeriod[d] == 0 {
					delete(inPeriod, d)
				}
			}
		}
		days[i] = e.oldDays(made)
		for _, d := range days[i] {
			inPeriod[d]++
		}
		if len(inPeriod) <= largeDays {
			continue
		}
		for next = max(next, first); next <= i; next++ {
			if len(days[next]) > 0 {
				large = append(large, all[next])
			}
		}
	}
	return large
}

// sortExpiries returns the first mention of each request, by key and then by time.
func sortExpiries(charters CharterBy, some []Expiry) (all []expired) {
	listed := map[ident.CID]bool{}
	for _, e := range some {
		if ch, ok := charters(e.Request.Charter); ok && !listed[e.Request.CID()] {
			all, listed[e.Request.CID()] = append(all, expired{e, time.Duration(ch.Expiry.After) * time.Second}), true
		}
	}
	slices.SortFunc(all, func(a, b expired) int {
		return cmp.Or(a.Request.By.Compare(b.Request.By), a.At.Compare(b.At), a.Request.CID().Compare(b.Request.CID()))
	})
	return all
}

// certifiedExpiries dates each request by its first release. Strangers and liars can choose a certificate's
// median time, and so spread one day's over many.
func (r *Set) certifiedExpiries(members poll.Council) (out []Expiry) {
	now, strangers := members.Now(), members.Strangers() > 0
	for _, c := range r.Certs {
		if asked, ok := r.Request(c.Content.Request, c.Content.Vault); ok && asked.Kind == ledger.RequestExpiry && !c.Harmless() {
			at := c.Certified
			if strangers {
				at = slices.MinFunc([]time.Time{c.latest, now}, time.Time.Compare)
			}
			out = append(out, Expiry{asked, at})
		}
	}
	slices.SortFunc(out, func(a, b Expiry) int { return a.At.Compare(b.At) })
	return out
}
