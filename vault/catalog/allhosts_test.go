//go:build slow

package catalog

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/object"
)

// threeSources are two sources of the host db, and between them in time one of the host web.
func threeSources() AllHosts {
	h := AllHosts{folders: []string{"db", "web", "db"}, newest: make([]Snapshot, 3)}
	for i := range h.newest {
		h.newest[i].Link.Entry.Height = int64(i)
	}
	return h
}

// Where nothing is replaced, the newest source comes first. Older sources of its host leave out what
// it could not restore, also where more failed than is listed. Those of other hosts do not.
func TestOlderSourcesLeaveWhatIsMissing(t *testing.T) {
	const failures = 2 * snapshot.MaxFailures
	db, web := filepath.Join("out", "db"), filepath.Join("out", "web")
	type call struct {
		source       int64
		target       string
		left, beside int
	}
	for overwrite, want := range map[restorer.Overwrite][]call{
		restorer.Never:  {{2, db, 0, 1}, {1, web, 0, 0}, {0, db, failures, 1}},
		restorer.Always: {{0, db, 0, 1}, {1, web, 0, 0}, {2, db, 0, 1}},
	} {
		var got []call
		events := 0
		options := restorer.Options{Target: "out", Overwrite: overwrite, Progress: func(snapshot.Event) { events++ }}
		err := threeSources().Restore(t.Context(), options, t.Errorf, func(snap Snapshot, o restorer.Options) error {
			for i := 0; i < failures && got == nil; i++ {
				o.Progress(snapshot.Event{Action: snapshot.Failed, Path: fmt.Sprint("/srv/", i), Err: object.ErrOutOfReach})
			}
			got = append(got, call{snap.Link.Entry.Height, o.Target, len(o.Leave), len(o.Beside)})
			return nil
		})
		if err != nil || events != failures || !slices.Equal(got, want) {
			t.Errorf("overwrite %v: %v, %d events, %v", overwrite, got, events, err)
		}
	}
}

// A source that cannot be read at all does not stop those after it, and its error is returned.
func TestOneLostSourceStopsNoOther(t *testing.T) {
	gone := fmt.Errorf("restore: %w", object.ErrLost)
	for _, c := range []struct {
		overwrite restorer.Overwrite
		err       error
		want      int
	}{
		{restorer.Always, gone, 3},
		{restorer.Always, fmt.Errorf("restore: %w", snapshot.ErrFull), 1},
		{restorer.Never, gone, 2}, // an older source of its host would take its place for good
	} {
		done, warned := 0, false
		err := threeSources().Restore(t.Context(), restorer.Options{Overwrite: c.overwrite}, func(string, ...any) { warned = true },
			func(Snapshot, restorer.Options) error {
				if done++; done == 1 {
					return c.err
				}
				return nil
			})
		if !errors.Is(err, c.err) || done != c.want || warned != (done > 1) {
			t.Errorf("%v: %d of 3 restored, %v, warned: %v", c.err, done, err, warned)
		}
	}
}

// Where nothing is replaced, a failed source holds back only its own paths, in its own host's folder.
func TestFailedSourceHoldsBackOnlyItsPaths(t *testing.T) {
	for source, want := range map[string][]string{
		"/srv": {"db map[]", "web map[]", "db map[/srv:true]"},
		"/":    {"db map[]", "web map[]"},
	} {
		h := threeSources()
		h.newest[2].Info.Paths = [][]byte{[]byte(source)}
		var got []string
		err := h.Restore(t.Context(), restorer.Options{Overwrite: restorer.Never}, t.Logf, func(_ Snapshot, o restorer.Options) error {
			if got = append(got, fmt.Sprint(o.Target, " ", o.Leave)); len(got) == 1 {
				return object.ErrLost
			}
			return nil
		})
		if !errors.Is(err, object.ErrLost) || !slices.Equal(got, want) {
			t.Errorf("%s failed: %q, %v", source, got, err)
		}
	}
}
