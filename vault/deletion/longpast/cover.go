package longpast

import (
	"context"
	"slices"
	"time"

	"holdfast/ledger"
	"holdfast/vault/replica/history"
)

// Cover says which data the long past protects. It is the zero value while the rule is off.
type Cover struct {
	Since  time.Time // of the oldest held state; zero if there is none
	Newest time.Time // data that was stored later may be in no held state
	Next   time.Time // when the next hold falls due; until then only the alarm protects that data

	IsYearly bool // the rule holds no months
}

// Next returns when the next hold falls due. The rule must be on.
func (r Rule) Next(now time.Time) time.Time {
	if r.Monthly == 0 {
		return Year(now).AddDate(1, 0, 0)
	}
	return Month(now).AddDate(0, 1, 0)
}

// Cover reads the oldest and the newest held state of each source.
func (s *Survey) Cover(ctx context.Context) (c Cover, _ error) {
	if !s.rule.On() {
		return c, nil
	}
	var latest, lagging time.Time // of all sources, and of the one that lags most among those that have unheld states
	for _, all := range s.sources {
		held := slices.DeleteFunc(slices.Clone(all), func(l history.Link) bool { return !ledger.Time(s.kept[l.CID].Until).After(s.now) })
		first, err := s.firstState(ctx, held)
		if err != nil {
			return Cover{}, err
		} else if first == nil {
			continue
		}
		slices.Reverse(held)
		last, err := s.firstState(ctx, held)
		if err != nil {
			return Cover{}, err
		}
		c.Since = earlier(c.Since, first.Time)
		if last.Time.After(latest) {
			latest = last.Time
		}
		if newest := all[len(all)-1]; newest.CID != last.CID && !s.isDormant(newest) {
			lagging = earlier(lagging, last.Time)
		}
	}
	c.Newest, c.Next = earlier(lagging, latest), s.rule.Next(s.now)
	c.IsYearly = s.rule.Monthly == 0
	return c, nil
}

// isDormant reports whether a source's newest entry is from before last month.
func (s *Survey) isDormant(newest history.Link) bool {
	return newest.Time.Before(Month(s.now).AddDate(0, -1, 0))
}

// earlier passes over a first time that is zero.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || b.Before(a) {
		return b
	}
	return a
}
