package forget

import (
	"context"
	"maps"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// countAllWaits finds the first moment at which the policy can delete each snapshot in Later. The wait that has put it
// there may be the shortest of several.
func (pl *Planner) countAllWaits(ctx context.Context, early bool, c *Choice) error {
	c.AllWaits = maps.Clone(c.Later)
	var dated []ident.CID
	for _, snap := range c.Leave {
		if !c.Later[snap.Link.CID].Until.IsZero() {
			dated = append(dated, snap.Link.CID)
		}
	}
	if len(dated) == 0 {
		return nil
	}
	expiries, err := pl.requests.Expiries(ctx, dated, pl.Options.Now())
	for _, e := range expiries {
		l := e.Link
		if err := pl.ProveTime(ctx, &l); err != nil {
			return err
		}
		w, terms := c.Later[l.CID], pl.requests.TermsOf(l)
		if retained := l.Time.Add(terms.Retention); retained.After(w.Until) {
			w = Wait{retained, w.Why + ", then retention"}
		}
		c.Later[l.CID], c.AllWaits[l.CID] = w, w.then(terms, e.Due, early)
	}
	return err
}

// then adds what follows a wait: automatic expiry at a time, or a request and its cooling-off.
func (w Wait) then(terms ledger.Terms, expires time.Time, early bool) Wait {
	cooled := w.Until.Add(terms.Cooling)
	byExpiry := terms.Expiry != (ledger.Expiry{}) && (!early || expires.Before(cooled))
	switch {
	case byExpiry && expires.After(w.Until):
		return Wait{expires, w.Why + ", then automatic expiry"}
	case !byExpiry && terms.Cooling > 0:
		return Wait{cooled, w.Why + ", then a cooling-off"}
	}
	return w
}
