package deleting

import (
	"time"

	"holdfast/internal/typed"
)

// KeepSpan is a duration in which 6m is six months. Repeated, it takes the longer one.
type KeepSpan time.Duration

// Type is what help calls the value.
func (d *KeepSpan) Type() string { return "duration" }

func (d *KeepSpan) String() string {
	if *d == 0 {
		return ""
	}
	return time.Duration(*d).String()
}

// Set reads what was typed.
func (d *KeepSpan) Set(text string) error {
	span, err := typed.ParseDuration(text, typed.Months)
	*d = max(*d, KeepSpan(span))
	return err
}
