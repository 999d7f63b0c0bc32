package loss

import (
	"fmt"
	"regexp"
	"testing"
	"time"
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

// writeLogs adds n logs, whose last lines are as old as the lag.
func (p *place) writeLogs(prefix string, n int, lag time.Duration) {
	p.write(prefix+"*.gz", n, 2000)
	for _, it := range p.below(prefix) {
		it.Modified = it.Modified.Add(-lag)
		p.items[it.Name] = it
	}
}

// The sample has only a part of these logs, and draws other old ones when some go.
func TestManyLogsRotateWithoutAnAlarm(t *testing.T) {
	for name, c := range map[string]struct {
		looks int // in a day
		lag   time.Duration
	}{
		"backups are more frequent than the clean-up": {looks: 4},
		"the logs come with earlier dates":            {looks: 1, lag: 2 * day},
	} {
		t.Run(name, func(t *testing.T) {
			const kept = 8 // days
			p := newPlace(t, false, 1)
			for today := range kept + 6 {
				daily := 160 + 12*today // the growth outweighs the sample's error
				for look := range c.looks {
					p.writeLogs(fmt.Sprintf("log/%d-%d-", today, look), daily/c.looks, c.lag)
					p.pass(day / time.Duration(c.looks))
				}
				p.wipe(fmt.Sprintf("log/%d-", today-kept))
			}
			if p.alarms > 0 {
				t.Errorf("%d false alarms: %+v", p.alarms, p.book.Losses)
			}
		})
	}
}

func TestNumberedFilesOfALargePlaceDoNotRotate(t *testing.T) {
	for seed := range uint64(4) {
		p := newPlace(t, false, seed)
		p.write("a/1-*.jpg", 1000, 2000)
		p.write("a/2-*.jpg", 2000, 2000)
		for range 1 + seed {
			p.pass(day)
		}
		p.harm(func() { p.wipe("a/1-") })
	}
}
