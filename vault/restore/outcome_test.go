//go:build slow

package restore

import (
	"fmt"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/object"
)

// The verdict comes from all failures, also from those that no list has room for, and data
// counts more than names, and names more than owners.
func TestRestoreEnd(t *testing.T) {
	owner := restorer.Summary{Unset: []restorer.Unset{{What: "owner", Count: 3}}}
	name := restorer.Summary{Renamed: 1, Unset: owner.Unset}
	file := restorer.Summary{Failed: 1, Renamed: 1}
	for _, c := range []struct {
		failures  []error
		sum       restorer.Summary
		want      Verdict
		otherwise bool
	}{
		{nil, restorer.Summary{Unknown: []string{"user x (1)"}, Newer: 1}, Whole, false},
		{nil, owner, Unset, false},
		{nil, name, Renamed, false},
		{[]error{snapshot.ErrInTheWay}, file, Failed, true},
		{[]error{object.ErrOutOfReach, snapshot.ErrInTheWay}, file, OutOfReach, true},
		{[]error{object.ErrOutOfReach, fmt.Errorf("chunk: %w", object.ErrLost)}, file, Lost, false},
	} {
		var out Outcome
		for _, err := range c.failures {
			out.noteFailure(err)
		}
		if out.add(c.sum); out.Verdict() != c.want || out.Otherwise != c.otherwise {
			t.Errorf("%v %+v: verdict %d, %+v", c.failures, c.sum, out.Verdict(), out)
		}
	}
}

func TestLossCountsMoreThanAnOutage(t *testing.T) {
	if lost := (Outcome{Lost: true}); !lost.Decides(object.ErrOutOfReach) || lost.Decides(snapshot.ErrFull) || (Outcome{}).Decides(object.ErrOutOfReach) {
		t.Error("only an outage gives way, and only to a loss")
	}
}

// A path with a typing error restores nothing, and that is an error whatever other patterns have
// matched, unless something could not be read: it may be in there.
func TestNothingRestored(t *testing.T) {
	for _, c := range []struct {
		include []string
		sum     restorer.Summary
		want    bool
	}{
		{[]string{"/shpo"}, restorer.Summary{}, true},
		{[]string{"/shpo", "!*.log"}, restorer.Summary{}, true},
		{[]string{"/shpo", "*.log"}, restorer.Summary{Files: 1}, false},
		{[]string{"/shpo"}, restorer.Summary{Failed: 1}, false},
	} {
		m, err := Patterns(c.include)
		if err != nil {
			t.Fatal(err)
		}
		m.Match("/shop/today.log")
		r := New(Source{}, Config{Options: restorer.Options{Include: m}})
		r.out.add(c.sum)
		if got := r.Outcome().Verdict(); (got == NothingMatches) != c.want {
			t.Errorf("%q %+v: verdict %d", c.include, c.sum, got)
		}
	}
}
