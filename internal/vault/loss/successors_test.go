package loss

import (
	"regexp"
	"testing"
)

// Trackers that are stored hold hashes of these texts, so the rule must stay that of the expression.
func FuzzUnnumbered(f *testing.F) {
	for _, name := range []string{"", "file-00123.go", "facade.jpg", "decaf", "dump-2026-12-01T03.sql.gz", "a1b2/Ü9\xff0", "abcdeg1", "DEADBEEF", "x.mp3"} {
		f.Add(name)
	}
	number := regexp.MustCompile(`[[:xdigit:]]{6,}|[[:xdigit:]]*\d[[:xdigit:]]*`)
	f.Fuzz(func(t *testing.T, name string) {
		if got, want := string(unnumbered(name)), number.ReplaceAllString(name, "0"); got != want {
			t.Errorf("%q: %q, not %q", name, got, want)
		}
	})
}

func TestLastFolderChangesNoResult(t *testing.T) {
	var homes, series lastResult
	for _, name := range []string{"a", "2026-01-02/a", "2026-01-02/b", "shop/2026-01-02/b", "b", "shop/c"} {
		got, _ := seriesAfter(&series, Item{Name: name})
		if want, _ := seriesOf(Item{Name: name}); got != want || homeAfter(&homes, name) != homeOf(name) {
			t.Errorf("%q has another series or home", name)
		}
	}
}
