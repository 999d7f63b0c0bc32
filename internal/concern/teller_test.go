package concern

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

var start = time.Unix(1e9, 0)

// recorder is a route that notes the hour and the sort of each notice.
func recorder(hour *int, got *[]string) []Route {
	return []Route{{Name: "route", Send: func(_ context.Context, n Notice) error {
		sort := map[[2]bool]string{{}: "new", {true, false}: "again", {false, true}: "over"}[[2]bool{n.Reminder, n.Over}]
		*got = append(*got, fmt.Sprint(*hour, " ", sort))
		return nil
	}}}
}

// Every check has a Teller of its own, as under a timer.
func TestRouteIsToldOnceAgainAndAtTheEnd(t *testing.T) {
	proven := Concern{Kind: "lost", Severity: Critical, Subject: "data is lost"}
	absent := Concern{Kind: "lost", Severity: Warning, Subject: "a node is off", Wait: Patience}
	note := Concern{Kind: "lost", Severity: Note, Subject: "there is one relay"}
	type span struct {
		from, to int
		Concern
	}
	for name, c := range map[string]struct {
		spans   []span
		blindTo int
		want    []string
	}{
		"a proven loss":            {spans: []span{{2, 40, proven}}, want: []string{"2 new", "26 again", "40 over"}},
		"an absence of a night":    {spans: []span{{0, 14, absent}, {24, 38, absent}}},
		"a long absence":           {spans: []span{{2, 40, absent}}, want: []string{"26 new", "40 over"}},
		"an absence proves a loss": {spans: []span{{0, 4, absent}, {4, 8, proven}}, want: []string{"4 new", "8 over"}},
		"a second absence waits":   {spans: []span{{0, 26, absent}, {30, 60, absent}}, want: []string{"24 new", "26 over", "54 new", "62 over"}},
		"a standing risk":          {spans: []span{{0, 190, note}, {194, 200, note}}, want: []string{"0 new"}},
		"a risk that comes true":   {spans: []span{{0, 4, note}, {4, 8, proven}}, want: []string{"0 new", "4 new", "8 over"}},
		"not checked is not over":  {spans: []span{{0, 4, proven}}, blindTo: 10, want: []string{"0 new", "10 over"}},
		"a relapse":                {spans: []span{{0, 2, proven}, {4, 6, proven}}, want: []string{"0 new", "2 over", "4 new", "8 over"}},
	} {
		var got []string
		file := filepath.Join(t.TempDir(), "told")
		for hour := 0; hour < 200; hour += 2 {
			look := Look{Time: start.Add(time.Duration(hour) * time.Hour), Judged: func(Kind) bool { return hour >= c.blindTo }}
			for _, s := range c.spans {
				if hour >= s.from && hour < s.to {
					look.Concerns = append(look.Concerns, s.Concern)
				}
			}
			if err := (&Teller{File: file}).Tell(t.Context(), recorder(&hour, &got), look); err != nil {
				t.Fatal(err)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestFailedRouteIsToldLaterAndAlone(t *testing.T) {
	var hour int
	var first, second []string
	teller, down := &Teller{File: filepath.Join(t.TempDir(), "told")}, errors.New("down")
	look := Look{Time: start, Concerns: []Concern{{Kind: "lost", Severity: Critical}}}
	routes := append([]Route{{"other", func(context.Context, Notice) error { return down }}}, recorder(&hour, &first)...)
	if err := teller.Tell(t.Context(), routes, look); !errors.Is(err, down) {
		t.Fatal(err)
	}
	routes[0].Send = recorder(&hour, &second)[0].Send
	if err := teller.Tell(t.Context(), routes, look); err != nil || len(first) != 1 || len(second) != 1 {
		t.Fatal(err, first, second)
	}
}

func TestUnwritableRecordDelaysNothing(t *testing.T) {
	var hour int
	var got []string
	notFolder := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(notFolder, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	teller := &Teller{File: filepath.Join(notFolder, "told")}
	for range 2 {
		look := Look{Time: start, Concerns: []Concern{{Kind: "away", Severity: Warning, Wait: Patience}}}
		if err := teller.Tell(t.Context(), recorder(&hour, &got), look); err == nil {
			t.Error("the failure to write is not reported")
		}
	}
	if !slices.Equal(got, []string{"0 new"}) {
		t.Errorf("got %q", got)
	}
}

// A watch needs minutes for a check, in which a gateway may raise or end an alarm.
func TestOlderLookOverrulesNoNewerOne(t *testing.T) {
	var hour int
	var got []string
	teller, full := &Teller{File: filepath.Join(t.TempDir(), "told")}, []Concern{{Kind: "full", Severity: Critical}}
	at := func(minute time.Duration) time.Time { return start.Add(minute * time.Minute) }
	for _, look := range []Look{{Time: at(2), Concerns: full}, {Time: at(1)}, {Time: at(4)}, {Time: at(3), Concerns: full}} {
		if err := teller.Tell(t.Context(), recorder(&hour, &got), look); err != nil {
			t.Fatal(err)
		}
		hour++
	}
	if !slices.Equal(got, []string{"0 new", "2 over"}) {
		t.Errorf("got %q", got)
	}
}
