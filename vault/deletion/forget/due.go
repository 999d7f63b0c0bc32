package forget

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica/history"
)

// Wait says why a policy does not ask for a snapshot yet that it lets go of.
type Wait struct {
	Until time.Time // when that is over; zero if no clock tells
	Why   string
}

// spareHeld leaves the held snapshots for a later run. They are asked for only by name.
func (pl *Planner) spareHeld(c *Choice) {
	kept := pl.History.Kept()
	for _, snap := range c.Unasked() {
		if until := ledger.Time(kept[snap.Link.CID].Until); pl.Options.Now().Before(until) {
			c.Later[snap.Link.CID] = Wait{until, "held"}
		}
	}
}

// postpone notes which snapshots that a policy lets go of are to be asked for on a later
// run, and not now:
//
//   - those whose retention is not over, since no member consents to these;
//   - those that automatic expiry will let go of, if the charter has one: they need no guardian's
//     approval then. Early asks for them all the same;
//   - all others while guardians, or the cooling-off, have an earlier request of this
//     policy before them, and for the length of a cooling-off after a veto. So a job that
//     runs every night sends one request, and not one for each night.
func (pl *Planner) postpone(ctx context.Context, cases []requests.Case, early bool, c *Choice) error {
	now := pl.Options.Now()
	var due []history.Link
	for _, snap := range c.Unasked() {
		l := snap.Link
		if err := pl.ProveTime(ctx, &l); err != nil {
			return err
		}
		if !pl.retained(now, c, pl.requests.TermsOf(l).Retention, l) {
			due = append(due, l)
		}
	}
	// One request obeys the strictest charter of all its targets.
	strictest := pl.requests.TermsOf(due...).Retention
	due = slices.DeleteFunc(due, func(l history.Link) bool { return pl.retained(now, c, strictest, l) })

	var ids []ident.CID
	for _, l := range due {
		ids = append(ids, l.CID)
	}
	expiries, err := pl.requests.Expiries(ctx, ids, now)
	stranded := map[ident.CID]bool{}
	wait, waits := lull(cases, *c, pl.Charter().Terms().Cooling, now)
	for _, e := range expiries {
		switch rule := pl.requests.TermsOf(e.Link).Expiry; {
		case e.Now(now):
		case rule != (ledger.Expiry{}) && !early:
			c.Later[e.Link.CID] = Wait{e.Due, pl.whyNotExpired(e, rule)}
			stranded[e.Link.CID] = !e.Enough && pl.requests.EraOf(e.Link) != pl.Chain().Era()
		case waits:
			c.Later[e.Link.CID] = wait
		}
	}
	c.Stranded = pl.lastStranded(*c, stranded)
	return err
}

// lastStranded returns the IDs of those stranded snapshots that no other of their source and era will follow. Deleting
// some earlier would strand the older ones that count on them, and so need the words again and again.
func (pl *Planner) lastStranded(c Choice, stranded map[ident.CID]bool) (ids []string) {
	type series struct {
		lane   ident.PublicKey
		source [16]byte
		era    ledger.Era
	}
	of := func(l history.Link) series { return series{l.Entry.Lane, l.Entry.Source, pl.requests.EraOf(l)} }
	waits, keeps := map[series]bool{}, map[series]bool{}
	for _, g := range c.Groups {
		for _, d := range g.Decisions {
			l := c.Judged[d.ID].Link
			if _, later := c.Later[l.CID]; later && !stranded[l.CID] {
				waits[of(l)] = true
			} else if d.Stays() && (!d.Term.Endless || of(l).era == pl.Chain().Era()) {
				keeps[of(l)] = true
			}
		}
	}
	for _, snap := range c.Leave {
		s := of(snap.Link)
		goesOn := keeps[series{s.lane, s.source, pl.Chain().Era()}] // otherwise the rules let go of no more
		if stranded[snap.Link.CID] && !waits[s] && (!keeps[s] || !goesOn) {
			ids = append(ids, snap.ID())
		}
	}
	return ids
}

func (pl *Planner) whyNotExpired(e requests.Expiry, rule ledger.Expiry) string {
	if e.Enough {
		return "automatic expiry counts from the next snapshot"
	}
	why := fmt.Sprintf("automatic expiry applies once there are %d newer snapshots", rule.Needs())
	if pl.requests.EraOf(e.Link) != pl.Chain().Era() {
		why += " from before " + pl.eraEnded(e.Link) + "; otherwise use --phrase-file"
	}
	return why
}

// eraEnded says what has happened since an entry of a former era.
func (pl *Planner) eraEnded(l history.Link) string {
	if pl.Chain().Under(l.Entry.Lane, l.Entry.Height).Identity != pl.Charter().Identity {
		return "the key was rotated"
	}
	return "the members changed"
}

// retained notes a snapshot whose retention is not over.
func (pl *Planner) retained(now time.Time, c *Choice, retention time.Duration, l history.Link) bool {
	until := l.Time.Add(retention)
	if !now.Before(until) {
		return false
	}
	c.Later[l.CID] = Wait{until, "retention"}
	return true
}

// lull reports whether people have to be left alone with further requests of a policy, and
// what for.
func lull(cases []requests.Case, c Choice, cooling time.Duration, now time.Time) (Wait, bool) {
	leaving := map[ident.CID]bool{}
	for _, snap := range c.Leave {
		leaving[snap.Link.CID] = true
	}
	for _, k := range cases {
		if k.Request.Kind != ledger.RequestRelease || !slices.ContainsFunc(k.Request.Targets, func(t ident.CID) bool { return leaving[t] }) {
			continue
		}
		if k.State.Open() && k.State != ledger.StatePassed {
			return Wait{Why: fmt.Sprintf("request %.8s is %s", k.ID(), k.State)}, true
		}
		for _, v := range k.Vetoes {
			until := v.Time.Add(cooling)
			if k.State == ledger.StateVetoed && !v.Time.After(now) && now.Before(until) {
				return Wait{until, fmt.Sprintf("%s has vetoed request %.8s", v.Name, k.ID())}, true
			}
		}
	}
	return Wait{}, false
}
