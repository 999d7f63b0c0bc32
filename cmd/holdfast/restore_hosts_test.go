package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/snapshot"
)

// A list of files is told apart from the folder that it lies in, and from another list there: the
// latest of one does not stand for the others.
func TestListIsAnotherSource(t *testing.T) {
	of := func(source byte, within bool) catalog.Snapshot {
		s := catalog.Snapshot{Info: snapshot.Snapshot{Host: "web", Paths: [][]byte{[]byte("/srv")}, Within: within}}
		s.Link.Entry.Source = [16]byte{source}
		return s
	}
	folder, list, other := of(1, false), of(2, true), of(3, true)
	if sameSource(list, folder) || sameSource(list, other) || !sameSource(list, of(2, true)) || !sameSource(folder, of(1, false)) {
		t.Errorf("%q, %q", sourceText(folder), sourceText(list))
	}
}

// Where nothing is replaced, the older sources of a host leave what could not be restored of its
// newest one, also where more is missing than is listed. Those of other hosts do not.
func TestOlderSourcesLeaveWhatIsMissing(t *testing.T) {
	r := restoring{missing: map[string]map[string]bool{}}
	r.flags.options.Target = "out"
	if o := r.beside("db"); len(o.Leave) > 0 || o.Target != filepath.Join("out", "db") {
		t.Errorf("%+v", o)
	}
	for i := range 2 * snapshot.MaxFailures {
		r.event(false)(snapshot.Event{Action: snapshot.Failed, Path: fmt.Sprint("/srv/", i), Err: object.ErrOutOfReach})
	}
	if o := r.beside("db"); len(o.Leave) != 2*snapshot.MaxFailures || !o.Leave["/srv/7"] {
		t.Errorf("%d are left", len(o.Leave))
	}
	if o := r.beside("web"); len(o.Leave) > 0 {
		t.Errorf("another host lacks %d", len(o.Leave))
	}
	r.missing = nil // newer versions replace older ones
	r.event(false)(snapshot.Event{Action: snapshot.Failed, Path: "/srv", Err: object.ErrOutOfReach})
	if o := r.beside("db"); len(o.Leave) > 0 {
		t.Errorf("%v are left", o.Leave)
	}
}

// A source that cannot be read at all, as that of a machine which is long gone, keeps nothing from
// those that come after it, and the command does not end as if all were there.
func TestOneLostSourceStopsNoOther(t *testing.T) {
	gone := fmt.Errorf("restore: %w", object.ErrLost)
	for _, c := range []struct {
		missing map[string]map[string]bool
		err     error
		want    int
	}{
		{nil, gone, 3},
		{nil, fmt.Errorf("restore: %w", snapshot.ErrFull), 1},
		{map[string]map[string]bool{}, gone, 1}, // an older source would take its place for good
	} {
		a, _, errs := testApp()
		r, done := restoring{app: a, missing: c.missing}, 0
		err := r.each(t.Context(), []string{"old", "db", "web"}, func(i int) error {
			done++
			if i == 0 {
				return c.err
			}
			return nil
		})
		if !errors.Is(err, c.err) || done != c.want || strings.Contains(errs.String(), "not restored in old") != (done > 1) {
			t.Errorf("%v: %d of 3 restored, %v, %q", c.err, done, err, errs)
		}
	}
}
