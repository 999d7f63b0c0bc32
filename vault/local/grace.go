package local

import (
	"cmp"
	"fmt"
	"os"
	"time"

	"holdfast/internal/typed"
)

// EnvGrace names the variable that sets Options.Grace: a duration, or "off".
const EnvGrace = "HOLDFAST_GRACE"

const (
	defaultGrace = "250ms"
	leastGrace   = 50 * time.Millisecond
	mostGrace    = time.Minute
)

// Grace returns the Options.Grace that the environment asks for.
func Grace() (time.Duration, error) {
	text := cmp.Or(os.Getenv(EnvGrace), defaultGrace)
	if text == "off" {
		return 0, nil
	}
	d, err := typed.ParseDuration(text, typed.Minutes)
	if err != nil || d < leastGrace || d > mostGrace {
		return 0, fmt.Errorf("%s is %.40q: give a duration from 50ms to 1m, such as 2s, or off", EnvGrace, text)
	}
	return d, nil
}
