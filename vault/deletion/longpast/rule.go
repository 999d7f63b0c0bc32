package longpast

import (
	"fmt"
	"time"

	"holdfast/internal/prose"
)

// The highest counts catch a mistyped one, since a hold cannot be shortened.
const (
	mostYears  = 100
	mostMonths = 12 * mostYears
)

const day = 24 * time.Hour

// Cost says in a sentence what the long past takes.
const Cost = "Deleted or changed data takes space for that long. Data that stays costs nothing more."

// Rule says for how long the first state of each month, and that of each year, is held. The zero value holds nothing.
type Rule struct {
	Monthly int `cbor:"monthly" json:"monthly"` // months for which the first state of a month is held
	Yearly  int `cbor:"yearly" json:"yearly"`   // years for which the first state of a year is held
}

// Default returns the rule of a vault that setup makes.
func Default() Rule { return Rule{Monthly: 13, Yearly: 7} }

// On reports whether the rule holds anything.
func (r Rule) On() bool { return r != Rule{} }

// Check refuses counts that no vault can have.
func (r Rule) Check() error {
	switch {
	case r.Monthly < 0 || r.Monthly > mostMonths:
		return fmt.Errorf("monthly snapshots can be kept for 0 to %d months, not %d", mostMonths, r.Monthly)
	case r.Yearly < 0 || r.Yearly > mostYears:
		return fmt.Errorf("yearly snapshots can be kept for 0 to %d years, not %d", mostYears, r.Yearly)
	}
	return nil
}

func (r Rule) String() string { return r.Keeping("state") }

// Keeping says what the rule keeps, with a noun such as "backup" for that.
func (r Rule) Keeping(noun string) string {
	months, years := prose.Plural(r.Monthly, "month"), prose.Plural(r.Yearly, "year")
	switch {
	case !r.On():
		return "off"
	case r.Yearly == 0:
		return "one " + noun + " a month for " + months
	case r.Monthly == 0:
		return "one " + noun + " a year for " + years
	}
	return "one " + noun + " a month for " + months + ", and one a year for " + years
}

// Month returns the start of a time's month. All machines of a vault must agree on it, so it is in UTC.
func Month(t time.Time) time.Time {
	year, month, _ := t.UTC().Date()
	return time.Date(year, month, 1, 0, 0, 0, 0, time.UTC)
}

// Year returns the start of a time's year, in UTC.
func Year(t time.Time) time.Time { return time.Date(t.UTC().Year(), 1, 1, 0, 0, 0, 0, time.UTC) }

// Term is the length of a hold in months. Zero is no hold.
type Term int

// End returns when the hold of a state ends, which is at a midnight.
func (t Term) End(certified time.Time) time.Time {
	return certified.UTC().AddDate(0, int(t), 1).Truncate(day)
}

// Held is a state that has got a hold. It counts also after its deletion, or held junk would be held again at once.
type Held struct{ Certified, Until time.Time }

// Due returns the hold that the first state of the present month still needs, given the held states of its source.
//
// SPEC: Only the present month's hold can be due.
func (r Rule) Due(now time.Time, held []Held) Term {
	lacking := func(since time.Time, t Term) Term {
		for _, h := range held {
			// Two certificates of one entry can have times on either side of a midnight.
			if !h.Certified.Before(since) && !h.Until.Before(t.End(h.Certified).Add(-day)) {
				return 0
			}
		}
		return t
	}
	return max(lacking(Month(now), Term(r.Monthly)), lacking(Year(now), Term(12*r.Yearly)))
}

// Made reports whether a hold ends exactly as one of this rule does.
func (r Rule) Made(h Held) bool {
	ends := func(t Term) bool { return t > 0 && h.Until.Equal(t.End(h.Certified)) }
	return ends(Term(r.Monthly)) || ends(Term(12*r.Yearly))
}

// Imminent reports whether a new hold falls due within two days.
func (r Rule) Imminent(now time.Time) bool {
	soon := now.Add(2 * day)
	return r.Monthly > 0 && Month(soon).After(now) || r.Yearly > 0 && Year(soon).After(now)
}
