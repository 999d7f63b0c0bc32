package restorer

import (
	"slices"
	"strings"
	"testing"

	"holdfast/snapshot"
)

// Deleting is refused for each way in which a snapshot can lack files that existed.
func TestCheckDelete(t *testing.T) {
	named := []snapshot.Unread{{Path: []byte("/srv/ledger")}}
	for want, s := range map[string]snapshot.Snapshot{
		"is partial":             {Partial: true},
		`"/mnt" was empty`:       {Emptied: [][]byte{[]byte("/mnt")}},
		"list of files":          {Within: true},
		"excluded more paths":    {Omitted: &snapshot.Omitted{Truncated: true}},
		"could not read 2 files": {Stats: snapshot.Stats{Unread: 2}, Unread: named},
	} {
		if err := s.CheckDelete(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	for _, s := range []snapshot.Snapshot{{}, {Omitted: &snapshot.Omitted{}}, {Stats: snapshot.Stats{Unread: 1}, Unread: named}} {
		if err := s.CheckDelete(); err != nil {
			t.Errorf("%+v: %v", s, err)
		}
	}
}

// What the backup could not read is missing from a restore of it, of what is around it, and of
// nothing else.
func TestUnreadIn(t *testing.T) {
	info := snapshot.Snapshot{Stats: snapshot.Stats{Unread: 1500, Attributes: 100}, Unread: []snapshot.Unread{
		{Path: []byte("/srv/shop/acl"), Attributes: true}, {Path: []byte("/srv/shop/ledger")}, {Path: []byte("/srv/shop2/x")},
	}}
	patterns := func(p string) *snapshot.Matcher {
		m, err := snapshot.NewMatcher([]string{p}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	for _, c := range []struct {
		sub  string
		o    Options
		want int64
	}{
		{"/", Options{}, 1400},
		{"/srv/shop", Options{}, 1},
		{"/srv/shop/ledger", Options{}, 1},
		{"/srv/mail", Options{}, 0},
		{"/srv/shop", Options{Exclude: patterns("/ledger")}, 0},
		{"/srv", Options{Include: patterns("/shop2")}, 1},
		{"/srv", Options{Include: patterns("/shop2/x/*.pdf")}, 1},
	} {
		if got, first := UnreadIn(info, c.sub, c.o); got != c.want || got > 0 && len(first.Path) == 0 {
			t.Errorf("%s: %d, as %q, not %d", c.sub, got, first.Path, c.want)
		}
	}
}

// A disk that was not mounted is missing from the latest snapshot also if patterns choose it.
func TestChosenPathIsLacking(t *testing.T) {
	snap := snapshot.Snapshot{Emptied: [][]byte{[]byte("/mnt/photos")}}
	for _, c := range []struct {
		sub, include, exclude string
		want                  bool
	}{
		{"/", "", "", true}, {"/srv", "", "", false},
		{"/", "/mnt/photos", "", true}, {"/", "/mnt", "", true}, {"/", "photos", "", true}, {"/mnt", "/photos", "", true},
		{"/", "", "/mnt/photos", false}, {"/", "", "photos", false}, {"/mnt", "", "/photos", false}, {"/", "", "/srv", true}, {"/mnt/photos", "", "*.tmp", true},
		{"/", "/mnt/photos/2020", "", true}, {"/", "/mnt/photos/**", "", true}, {"/mnt/photos", "/2020", "", true}, {"/mnt/photos/2020", "", "", true},
		{"/", "/srv", "", false}, {"/", "/mnt/music/2020", "", false}, {"/", "*.conf", "", false}, {"/srv", "photos", "", false}, {"/", "/mnt", "/mnt/photos", false},
	} {
		var o Options
		var err error
		if c.include != "" {
			o.Include, err = snapshot.NewMatcher([]string{c.include}, nil)
		}
		if c.exclude != "" && err == nil {
			o.Exclude, err = snapshot.NewMatcher([]string{c.exclude}, nil)
		}
		if MayLack(snap, c.sub, o) != (c.want || c.include == "*.conf") {
			t.Errorf("%+v: MayLack is wrong", c)
		}
		if got := EmptiedIn(snap, c.sub, o); got != c.want || err != nil {
			t.Errorf("%+v: %v %v", c, got, err)
		}
	}
}

// Where the list of emptied paths is full, any other path may have been emptied too.
func TestMoreEmptiedThanNamed(t *testing.T) {
	for count, want := range map[int]bool{snapshot.MaxEmptied - 1: false, snapshot.MaxEmptied: true} {
		s := snapshot.Snapshot{Emptied: slices.Repeat([][]byte{[]byte("/home/anna")}, count)}
		if _, more := s.Missing(); more != want || EmptiedIn(s, "/home/zoe", Options{}) != want {
			t.Errorf("%d paths: more is %t, or a restore differs", count, more)
		}
	}
}
