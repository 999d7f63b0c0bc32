package incident

import (
	"fmt"
	"strings"
	"time"
)

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// capital begins a sentence whose first letter is ASCII.
func capital(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

func stamp(t time.Time) string { return t.UTC().Format(time.DateTime) + " UTC" }

// span writes seconds exactly, in the largest unit that fits.
func span(seconds int64) string {
	for _, unit := range []struct {
		name string
		size int64
	}{{"day", 24 * 3600}, {"hour", 3600}, {"minute", 60}} {
		if seconds%unit.size == 0 {
			return count(int(seconds/unit.size), unit.name)
		}
	}
	return fmt.Sprintf("%d s", seconds)
}
