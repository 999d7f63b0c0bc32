package retention

import (
	"fmt"
	"testing"
	"time"
)

func TestDoubtedSnapshotsStayWithoutATerm(t *testing.T) {
	var all []Snapshot
	for i, id := range []string{"before", "old", "true", "junk", "more junk"} {
		all = append(all, Snapshot{
			ID: id, Number: int64(i + 1), Time: time.Date(2030, time.Month(i+1), 1, 0, 0, 0, 0, time.UTC), BeforeLoss: i == 0, Foreign: i > 2,
		})
	}
	got := ""
	for _, d := range (Policy{Monthly: 1}).Apply(all) {
		got += fmt.Sprintf("%s: %v %v; ", d.ID, d.Stays(), d.Term != Term{})
	}
	if want := "more junk: true false; junk: true false; true: true true; old: false false; before: true false; "; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
