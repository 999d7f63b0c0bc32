package incident

import (
	"fmt"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/visible"
)

// quote marks foreign text, which can then neither end its quotation nor hide anything.
func quote(s string) string {
	return `"` + visible.Text(strings.NewReplacer(`\`, `\\`, `"`, `\"`, "“", `\“`, "”", `\”`, "''", `\'\'`).Replace(s)) + `"`
}

// short is how commands abbreviate a request or a snapshot.
func short(id ident.CID) string { return id.Hex()[:8] }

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
