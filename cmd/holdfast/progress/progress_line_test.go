//go:build slow

package progress

import (
	"bytes"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"holdfast/cmd/holdfast/cli"
)

// A line fits every terminal, and says how far the work is on each.
func TestProgressLineFits(t *testing.T) {
	known := figures{done: 512 << 20, total: 1 << 30, rate: 12 << 20}
	for width := narrowest - 1; width <= 200; width++ {
		for _, f := range []figures{known, {done: 5 << 30, total: 1 << 30, rate: 1}, {done: 999 << 40, rate: 999 << 30}, {total: 1}} {
			got := line("fetch", f, width)
			if utf8.RuneCountInString(got) > width || !strings.HasPrefix(got, "fetch") {
				t.Errorf("%d columns: %q", width, got)
			}
			if f.total > 0 && !strings.Contains(got, f.percent()) {
				t.Errorf("%d columns: no percent in %q", width, got)
			}
		}
	}
	if got := line("fetch", known, 30); got != "fetch    50%  42.7s left" {
		t.Errorf("%q", got)
	}
	if got := line("fetch", known, 100); got != "fetch   [############------------]  50%  512 MiB / 1.00 GiB  12.0 MiB/s  42.7s left" {
		t.Errorf("%q", got)
	}
	if got := line("fetch", figures{done: 1 << 59, total: 1 << 60}, 80); !strings.Contains(got, " 50%") {
		t.Errorf("sizes that a device made up: %q", got)
	}
	if got := line("fetch", figures{done: 5 << 20, total: 1 << 20}, 80); !strings.Contains(got, "100%") {
		t.Errorf("more than was expected: %q", got)
	}
}

// The time left goes by what was done lately, and a stage that stands still is noticed.
func TestMeter(t *testing.T) {
	var m meter
	now, done := time.Unix(1_800_000_000, 0), int64(0)
	m.read(now, 0, 0)
	for range 600 { // ten minutes at 1 MiB a second
		now, done = now.Add(time.Second), done+1<<20
		m.read(now, done, 0)
	}
	for range 480 { // two minutes at 8 MiB a second, read four times a second
		now, done = now.Add(time.Second/4), done+2<<20
		m.read(now, done, 0)
	}
	f := m.read(now, done, 2*done)
	if f.rate < 7<<20 || f.rate > 9<<20 || f.still != 0 || len(m.marks) > 200 {
		t.Errorf("%+v, %d readings", f, len(m.marks))
	}
	if f = m.read(now.Add(silentAfter), done, 2*done); f.still != silentAfter {
		t.Errorf("still for %s", f.still)
	}
	p := &Bar{App: &cli.App{}, stages: []Stage{{Name: "read"}, {Name: "place"}}}
	waiting := figures{done: 1, total: 2, still: silentAfter}
	if got := p.silence([]figures{{}, waiting}); got != "no node has answered for 10.0s; waiting" {
		t.Errorf("%q", got)
	}
	if got := p.silence([]figures{waiting, {done: 2, total: 2, still: time.Hour}}); got != "" {
		t.Errorf("a slow source is no silent node: %q", got)
	}
}

// Lines that a terminal has broken since, for it was made narrower, are drawn over whole.
func TestRowsAfterNarrowing(t *testing.T) {
	p := &Bar{drawn: []int{79, 40}}
	if p.rows(80) != 2 || p.rows(40) != 3 || p.rows(20) != 6 {
		t.Errorf("%d, %d, %d rows", p.rows(80), p.rows(40), p.rows(20))
	}
}

// lineSeen is a line as a session sees it.
type lineSeen struct {
	received int64
	away     time.Duration
	hanging  []string
}

func (l *lineSeen) Received() int64 { return l.received }

func (l *lineSeen) Away() time.Duration { return l.away }

func (l *lineSeen) Hanging() []string { return l.hanging }

// Operators whose nodes hang are named, once each, and not those that were named before.
func TestHangingNodesAreNamedOnce(t *testing.T) {
	var out bytes.Buffer
	p := &Bar{App: &cli.App{Err: &out}}
	l := &lineSeen{hanging: []string{"alpha", "beta"}}
	p.Over(l, "alpha")
	p.tellHanging()
	l.hanging = append(l.hanging, "delta", "gamma")
	p.tellHanging()
	p.tellHanging()
	if got, want := out.String(), "holdfast: beta does not answer; going on with the others\nholdfast: delta, gamma do not answer; going on with the others\n"; got != want {
		t.Errorf("%q", got)
	}
}

// A row that is long on its way over a small line is no silent node, and a line that is cut
// is said to be.
func TestProgressOverALine(t *testing.T) {
	p := &Bar{App: &cli.App{}, stages: []Stage{{Name: "place"}}}
	waiting := []figures{{done: 1, total: 2, still: time.Minute}}
	l := &lineSeen{received: 1}
	p.Over(l)
	if got := p.silence(waiting); got != "" {
		t.Errorf("bytes have just come: %q", got)
	}
	l.away = 90 * time.Second
	if got := p.silence(waiting); !strings.Contains(got, "no node can be reached for 1m30s") {
		t.Errorf("the line is cut: %q", got)
	}
}

func TestLineRate(t *testing.T) {
	for text, want := range map[string]cli.LineRate{"2MB": 2_000_000, "8Mbit": 1_000_000, "1MiB/s": 1 << 20, "0": 0, "32KiB": 32 << 10, "1KB": -1, "fast": -1, "10Mb": -1} {
		r := cli.LineRate(-1)
		if err := r.Set(text); r != want || (err == nil) != (want >= 0) {
			t.Errorf("%q: %d, %v", text, r, err)
		}
	}
}

// The bar moves while rows are on their way, and is full only when all are acknowledged.
func TestPlacing(t *testing.T) {
	for _, c := range []struct{ acknowledged, sent, want int64 }{{0, 400, 400}, {500, 400, 500}, {500, 3000, 990}, {1000, 3000, 1000}} {
		if got := Placing(c.acknowledged, c.sent, 1000); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}
