//go:build slow

package catalog

import (
	"slices"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
)

func TestFlawsCountOnlyInWhatIsAskedFor(t *testing.T) {
	snap := Snapshot{Open: true, Info: snapshot.Snapshot{
		Paths: [][]byte{[]byte("/home"), []byte("/srv")}, Emptied: [][]byte{[]byte("/srv/disk")},
		TornDatabases: []snapshot.Torn{{Path: []byte("/srv/db")}, {Path: []byte("/srv/dumped"), Accepted: true}},
	}}
	snap.losses = []Loss{
		{Loss: snapshot.Loss{Path: []byte("/home")}, Newest: snap},
		{Loss: snapshot.Loss{Path: []byte("/srv"), Emptied: true, Disks: true}, Newest: snap},
	}
	for path, want := range map[string][]FlawKind{
		"/": {AfterLoss, MissingDisk, TornDatabase}, "/home/anna": {AfterLoss}, "/srv": {MissingDisk, TornDatabase},
		"/srv/db/base/1": {TornDatabase}, "/srv/disk": {MissingDisk}, "/srv/db2": nil, "/srv/dumped": nil,
	} {
		if got := snap.FlawKinds(path); !slices.Equal(got, want) {
			t.Errorf("%s has %q, want %q", path, got, want)
		}
	}
	exclude, err := snapshot.NewMatcher([]string{"/db"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := KindsOf(snap.Flaws("/srv", restorer.Options{Exclude: exclude})); !slices.Equal(got, []FlawKind{MissingDisk}) {
		t.Errorf("without the database, /srv has %q", got)
	}
}
