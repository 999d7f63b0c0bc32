package forget

import (
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/snapshot/retention"
)

const (
	year = 365 * 24 * time.Hour
	// renewedFor is the least time for which a snapshot without a natural end is held.
	renewedFor = year
)

// Holds returns until when the snapshots have to be held that a policy keeps by their time or
// tag. It leaves out those that automatic expiry cannot reach, and those that are held long enough.
func (pl *Planner) Holds(c Choice) map[ident.CID]time.Time {
	now, kept, holds := pl.Options.Now(), pl.History.Kept(), map[ident.CID]time.Time{}
	for _, g := range c.Groups {
		for _, d := range g.Decisions {
			if d.Term == (retention.Term{}) {
				continue
			}
			l := c.Judged[d.ID].Link
			rule := pl.requests.TermsOf(l).Expiry
			if rule == (ledger.Expiry{}) {
				continue
			}
			after := time.Duration(rule.After) * time.Second
			if until, ok := holdUntil(d, ledger.Time(kept[l.CID].Until), after, now); ok {
				holds[l.CID] = until
			}
		}
	}
	return holds
}

// holdUntil decides about one snapshot, which is held until some time and can expire once it is older than after.
//
// SPEC: Such a hold lasts for a year, or for twice the time of `--expiry-after` if that is longer ... renews it when half of that time is left.
func holdUntil(d retention.Decision, held time.Time, after time.Duration, now time.Time) (time.Time, bool) {
	if span := max(renewedFor, 2*after); d.Term.Endless {
		return now.Add(span), held.Before(now.Add(span / 2))
	}
	until := d.Term.Until
	needed := until.After(now) && until.After(d.Time.Add(after)) && until.UnixMilli() > held.UnixMilli()
	if span := until.Sub(d.Time); span%year == 0 { // a rule such as within = "7y"
		until = typed.Anniversary(d.Time, span)
	}
	return until, needed
}
