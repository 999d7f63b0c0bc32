//go:build slow

package bucketview

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/replica"
)

func key(n byte) ident.PublicKey { return ident.NewPrivateKey([32]byte{n}).Public() }

// uncommitted has one open log at 2 of 4, an hour old, on the rows that are given.
func uncommitted(has ...bool) *State {
	now, l := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC), journal.OpenLog{Seating: journal.Seating{K: 2, Faults: 1}, Has: has}
	for i := range byte(4) {
		l.Seats = append(l.Seats, journal.Seat{Node: key(i), Operator: key(10 + i)})
	}
	hourAgo := now.Add(-time.Hour)
	return &State{Asked: now, Report: tablestore.Report{
		Commit: tablestore.Commit{Time: hourAgo}, Uncommitted: 100, Since: hourAgo, Restartable: true, Open: []journal.OpenLog{l},
	}}
}

func TestAlarms(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*State)
		want   Alarm
	}{
		"one row is behind":         {func(*State) {}, ""},
		"two rows are behind":       {func(s *State) { s.Open[0].Has[0] = false }, Thin},
		"too few seats answer":      {func(s *State) { s.Open, s.Restartable = nil, false }, Thin},
		"a day without a commit":    {func(s *State) { s.Asked = s.Asked.Add(24 * time.Hour) }, Old},
		"a growing log, no commit":  {func(s *State) { s.Commit.Time = s.Asked.AddDate(0, 0, -3) }, Old},
		"a year after a clean stop": {func(s *State) { s.Open, s.Uncommitted, s.Asked = nil, 0, s.Asked.AddDate(1, 0, 0) }, ""},
		"the commit was deleted":    {func(s *State) { s.Err = tablestore.ErrUnusable }, Unusable},
		"no member sends it":        {func(s *State) { s.Err = errors.New("no answer") }, Unchecked},
		"a device that only adds":   {func(s *State) { s.Report, s.Blind = tablestore.Report{}, true }, ""},
	} {
		s := uncommitted(true, true, true, false)
		if c.change(s); s.Alarm() != c.want {
			t.Errorf("%s: alarm %q, not %q", name, s.Alarm(), c.want)
		}
	}
}

func TestAnOpenLogSurvivesOnlyOnTheRowsThatHaveIt(t *testing.T) {
	s := uncommitted(true, true, true, false)
	if m := s.Without(map[ident.PublicKey]bool{key(0): true, key(3): true}); m != (Margin{Logs: 1, Rows: 4, Missing: 2}) {
		t.Errorf("without a holder and the seat that is behind: %+v", m)
	}
	if m := s.Without(map[ident.PublicKey]bool{key(0): true, key(1): true}); m.Lost != 1 || m.Withstands != -1 {
		t.Errorf("without two holders: %+v", m)
	}
}

func TestAMissedKeyIsNoDamage(t *testing.T) {
	sealed := fmt.Errorf("%w: %w", tablestore.ErrUnusable, seal.ErrSealed)
	rep := &replica.Replica{}
	if err := Classified(rep, sealed); !errors.Is(err, catalog.ErrOlderKeys) || errors.Is(err, object.ErrUnreadable) {
		t.Errorf("without the key: %v", err)
	}
	if err := Classified(rep, seal.ErrChunk); !errors.Is(err, object.ErrUnreadable) {
		t.Errorf("a damaged chunk: %v", err)
	}
}

func TestCopiesCountForTheMargin(t *testing.T) {
	members := []journal.Seat{{Node: key(4), Operator: key(14)}, {Node: key(5), Operator: key(15)}, {Node: key(6), Operator: key(16)}}
	for name, c := range map[string]struct {
		has        []bool
		copies     [][]journal.Seat
		withstands int
		alarm      Alarm
	}{
		"one seat is left, and no copy": {[]bool{true, false, false, false}, nil, -1, Thin},
		"a seat has left":               {[]bool{true, true, true, false}, [][]journal.Seat{3: members}, 2, ""},
		"all seats are gone":            {make([]bool, 4), [][]journal.Seat{members, members, members, members}, 2, ""},
		"one member has all copies":     {make([]bool, 4), [][]journal.Seat{members[:1], members[:1], members[:1], members[:1]}, 0, Thin},
	} {
		s := uncommitted(c.has...)
		s.Open[0].Copies = c.copies
		if m := s.Without(nil); m.Withstands != c.withstands || s.Alarm() != c.alarm {
			t.Errorf("%s: %+v, alarm %q", name, m, s.Alarm())
		}
	}
}
