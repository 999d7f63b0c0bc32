package nodeconfig

import (
	"errors"
	"fmt"
	"time"

	"holdfast/internal/typed"
)

// Limit is a limit of bandwidth at a time of the day: [[limit]] in node.toml.
type Limit struct {
	// When the limit begins, in local time, such as `07:00`. Without `from` and `to` it applies all day.
	From Hour `toml:"from,omitempty"`
	// When it ends. A time before `from` is on the next day.
	To Hour `toml:"to,omitempty"`
	// The most payload that the node sends per second, at least [LeastRate]. Default: unlimited.
	Up Rate `toml:"up,omitzero"`
	// The most payload that it receives per second, at least [LeastRate]. Default: unlimited.
	Down Rate `toml:"down,omitzero"`
}

// Hour is a time of the day as people write it: 07:00, 7:00 or 7pm.
type Hour string

// UnmarshalTOML implements toml.Unmarshaler. It also takes TOML's own time of day, which has no quotes.
func (h *Hour) UnmarshalTOML(v any) error {
	if t, ok := v.(time.Time); ok && t.Year() == 0 {
		v = t.Format(time.TimeOnly)
	}
	*h = Hour(fmt.Sprint(v))
	return nil
}

// minutes since midnight.
func (h Hour) minutes() (int, error) { return typed.ParseClock(string(h)) }

// LeastRate is the smallest limit. With less, a stride of a transfer would not be done
// within the time that the other side gives it, with several transfers at once.
const LeastRate = 64 << 10

// MaxLimits bounds how many parts of the day there are.
const MaxLimits = 64

// checkBandwidth is a part of Config.Validate.
func checkBandwidth(limits []Limit) error {
	if len(limits) > MaxLimits {
		return fmt.Errorf("%w: more than %d limits", ErrConfig, MaxLimits)
	}
	for _, l := range limits {
		if err := l.check(); err != nil {
			return fmt.Errorf("%w: limit: %w", ErrConfig, err)
		}
	}
	return nil
}

func (l Limit) check() error {
	if (l.From == "") != (l.To == "") {
		return errors.New("set both from and to, or neither for the whole day")
	}
	if l.From != "" {
		_, from := l.From.minutes()
		_, to := l.To.minutes()
		if err := errors.Join(from, to); err != nil {
			return err
		}
	}
	if l.Up == 0 && l.Down == 0 {
		return errors.New("up, down or both are needed")
	}
	for _, r := range []Rate{l.Up, l.Down} {
		if r != 0 && r < LeastRate {
			return fmt.Errorf("%d bytes a second are less than %d", r, int64(LeastRate))
		}
	}
	return nil
}

// AppliesAt reports whether the limit is one at a time of the day. A part that begins and
// ends at the same minute is the whole day.
func (l Limit) AppliesAt(now time.Time) bool {
	if l.From == "" {
		return true
	}
	from, _ := l.From.minutes() // checked when the configuration was read
	to, _ := l.To.minutes()
	at := now.Hour()*60 + now.Minute()
	if from < to {
		return from <= at && at < to
	}
	return at >= from || at < to
}
