package snapshot

import (
	"slices"
	"strings"
	"testing"
)

// Deleting is refused for each way in which a snapshot can lack files that existed.
func TestCheckDelete(t *testing.T) {
	named := []Unread{{Path: []byte("/srv/ledger")}}
	for want, s := range map[string]Snapshot{
		"is partial":             {Partial: true},
		`"/mnt" was empty`:       {Emptied: [][]byte{[]byte("/mnt")}},
		"list of files":          {Within: true},
		"excluded more paths":    {Omitted: &Omitted{Truncated: true}},
		"could not read 2 files": {Stats: Stats{Unread: 2}, Unread: named},
	} {
		if err := s.CheckDelete(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	for _, s := range []Snapshot{{}, {Omitted: &Omitted{}}, {Stats: Stats{Unread: 1}, Unread: named}} {
		if err := s.CheckDelete(); err != nil {
			t.Errorf("%+v: %v", s, err)
		}
	}
}

// What the backup could not read is missing from a restore of it, of what is around it, and of
// nothing else.
func TestUnreadIn(t *testing.T) {
	info := Snapshot{Stats: Stats{Unread: 1500, Attributes: 100}, Unread: []Unread{
		{Path: []byte("/srv/shop/acl"), Attributes: true}, {Path: []byte("/srv/shop/ledger")}, {Path: []byte("/srv/shop2/x")},
	}}
	patterns := func(p string) *Matcher {
		m, err := NewMatcher([]string{p}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	for _, c := range []struct {
		sub  string
		o    RestoreOptions
		want int64
	}{
		{"/", RestoreOptions{}, 1400},
		{"/srv/shop", RestoreOptions{}, 1},
		{"/srv/shop/ledger", RestoreOptions{}, 1},
		{"/srv/mail", RestoreOptions{}, 0},
		{"/srv/shop", RestoreOptions{Exclude: patterns("/ledger")}, 0},
		{"/srv", RestoreOptions{Include: patterns("/shop2")}, 1},
		{"/srv", RestoreOptions{Include: patterns("/shop2/x/*.pdf")}, 1},
	} {
		if got, first := info.UnreadIn(c.sub, c.o); got != c.want || got > 0 && len(first.Path) == 0 {
			t.Errorf("%s: %d, as %q, not %d", c.sub, got, first.Path, c.want)
		}
	}
}

// A disk that was not mounted is missing from the latest snapshot also if patterns choose it.
func TestChosenPathIsLacking(t *testing.T) {
	snap := Snapshot{Emptied: [][]byte{[]byte("/mnt/photos")}}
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
		var o RestoreOptions
		var err error
		if c.include != "" {
			o.Include, err = NewMatcher([]string{c.include}, nil)
		}
		if c.exclude != "" && err == nil {
			o.Exclude, err = NewMatcher([]string{c.exclude}, nil)
		}
		if snap.MayLack(c.sub, o) != (c.want || c.include == "*.conf") {
			t.Errorf("%+v: MayLack is wrong", c)
		}
		if got := snap.EmptiedIn(c.sub, o); got != c.want || err != nil {
			t.Errorf("%+v: %v %v", c, got, err)
		}
	}
}

// Where the list of emptied paths is full, any other path may have been emptied too.
func TestMoreEmptiedThanNamed(t *testing.T) {
	for count, want := range map[int]bool{MaxEmptied - 1: false, MaxEmptied: true} {
		s := Snapshot{Emptied: slices.Repeat([][]byte{[]byte("/home/anna")}, count)}
		if _, more := s.Missing(); more != want || s.EmptiedIn("/home/zoe", RestoreOptions{}) != want {
			t.Errorf("%d paths: more is %t, or a restore differs", count, more)
		}
	}
}
