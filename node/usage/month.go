package usage

import (
	"fmt"
	"time"
)

// Month is a calendar month in UTC. The zero value is none.
type Month int

const monthLayout = "2006-01"

// MonthOf returns the month that a time is in.
func MonthOf(t time.Time) Month {
	year, month, _ := t.UTC().Date()
	return Month(12*year + int(month))
}

// ParseMonth reads the form 2027-03.
func ParseMonth(s string) (Month, error) {
	t, err := time.Parse(monthLayout, s)
	if err != nil {
		return 0, fmt.Errorf("%.40q is not a month of the form 2027-03", s)
	}
	return MonthOf(t), nil
}

// String returns the form that ParseMonth reads.
func (m Month) String() string { return m.start().Format(monthLayout) }

func (m Month) start() time.Time { return time.Date(0, time.Month(m), 1, 0, 0, 0, 0, time.UTC) }
func (m Month) end() time.Time   { return (m + 1).start() }
