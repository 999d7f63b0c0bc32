//go:build slow

package resume

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"holdfast/recovery/settings"
	"holdfast/snapshot"
	"holdfast/vault/local"
)

// FuzzReview checks that no value can hide from its reviewer, or add a key to the file.
func FuzzReview(f *testing.F) {
	for _, seed := range []string{"/srv/shop", "a\"\nbefore = \"x", "\x1b[2K\r\u202e", `C:\new`, "[jobs.a]\nkeep = { last = 1 }\npaths = '/a'", "[[copies]]\naddress = 'x'"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if r, err := ParseReviewed(value); err == nil && r.Check() != nil {
			t.Fatalf("%q has invalid names", value)
		}
		if !utf8.ValidString(value) || strings.HasPrefix(value, fillIn) {
			return
		}
		want := settings.Settings{
			Jobs:       []settings.Job{{Name: "a", Keys: settings.Keys{}.With("paths", value).With("sqlite", value).With("keep.last", value)}},
			Notify:     settings.Keys{{Name: "notify.exec", Withheld: true, Values: []string{"mail"}}}.With("notify.smtp", value),
			Copies:     []settings.Copy{{Address: value, Name: value, Locked: true, Upload: 5}},
			AccessKeys: []settings.AccessKey{{Name: value, Rights: []string{value}}},
		}
		text := Text(ItemsOf(want))
		got, err := ParseReviewed(text)
		if err != nil || !reflect.DeepEqual(got.Settings, want) || strings.ContainsFunc(text, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }) {
			t.Fatalf("%s\nreads as %+v: %v", text, got, err)
		}
	})
}

func TestAJobIsOpenUntilAllOfItIsDone(t *testing.T) {
	old := settings.Keys{{Name: "before", Withheld: true}}.With("paths", "/srv/shop").With("exclude", "/srv/shop/tmp", "/srv/shopping")
	l := Lost{Machine: settings.Machine{Settings: settings.Settings{Jobs: []settings.Job{{Name: "shop", Keys: old}}}}}
	l.MoveTo([]string{"/new/shop"})
	now := old.With("paths", "/new/shop").With("exclude", "*.log", "/new/shop/tmp", "/srv/shopping")
	for want, cases := range [][]settings.Keys{{now}, {old, now.Without("before"), now.With("exclude", "*.log")}} {
		for _, keys := range cases {
			if open := l.Open(settings.Settings{Jobs: []settings.Job{{Name: "other", Keys: keys}}}); len(open) != want {
				t.Errorf("with %v, open are %v", keys, open)
			}
		}
	}
}

func TestRulesFollowAFolderOfAnyName(t *testing.T) {
	root := t.TempDir()
	at := func(path string) string { return filepath.Join(root, filepath.FromSlash(path)) }
	job := func(name, pattern, keep string) settings.Job {
		keys := settings.Keys{}.With("paths", at("old/"+name)).With("exclude", pattern, at("old/"+name+"/private"))
		return settings.Job{Name: name, Keys: keys.With("keep.within", keep)}
	}
	inRecovered := "recovered/till" + snapshot.PathIn(at("old"))
	shop, photos := job("shop", "*.bak", "120d"), job("photos", "*.raw", "9d")
	for _, dir := range []string{inRecovered + "/shop", "recovered/photos", "laden", "bilder"} {
		if err := os.MkdirAll(at(dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		old                []settings.Job
		typed, names, keep string
		excluded           []string
	}{
		{[]settings.Job{shop}, "laden", "shop", "120d", []string{"*.bak", at("laden/private")}},
		{[]settings.Job{shop}, "recovered", "shop", "120d", []string{"*.bak", at(inRecovered + "/shop/private")}},
		{[]settings.Job{shop}, "old/shop/orders", "shop-files", "120d", []string{"*.bak"}},
		{[]settings.Job{shop, photos}, "recovered", "shop photos", "120d 9d", []string{"*.bak", "*.raw", at("recovered/photos/private")}},
		{[]settings.Job{shop, photos}, "laden bilder", "shop-files photos-files", "120d 9d", []string{"*.bak", "*.raw", at("bilder/private")}},
	} {
		var typed, names, keep []string
		for _, folder := range strings.Fields(c.typed) {
			typed = append(typed, at(folder))
		}
		for _, j := range RulesFor([]settings.Machine{{Settings: settings.Settings{Jobs: c.old}}}, typed) {
			names, keep = append(names, j.Name), append(keep, j.Keys.Values("keep.within")...)
			if has := j.Keys.Values("exclude"); len(Union(has, c.excluded)) > len(has) || !reflect.DeepEqual(j.Paths(), typed) {
				t.Errorf("%s: job %s has %v", c.typed, j.Name, j.Keys)
			}
		}
		if strings.Join(names, " ") != c.names || strings.Join(keep, " ") != c.keep {
			t.Errorf("%s: the jobs %q keep %q", c.typed, names, keep)
		}
	}
}

func TestTheFirstDumpMustNotShrink(t *testing.T) {
	for _, c := range []struct {
		before, now int
		refused     bool
	}{{3000, 2000, true}, {3000, 2990, false}, {2_500_000, 2_490_000, true}, {9_000_000, 8_950_000, false}, {3000, 9000, false}} {
		b := Book{Home: local.Home{Dir: t.TempDir()}, Vault: "shop"}
		store := func() error {
			r, err := b.GuardDump("./db.sql", strings.NewReader(strings.Repeat("x", c.now)))
			_, failed := io.Copy(io.Discard, r)
			return errors.Join(err, failed)
		}
		if err := b.Remember([]settings.Machine{{Sources: []settings.Source{{Stream: "db.sql", Bytes: int64(c.before)}}}}); err != nil {
			t.Fatal(err)
		}
		if err := store(); errors.As(err, new(SmallDumpError)) != c.refused {
			t.Errorf("%+v: %v", c, err)
		}
		if waited, err := b.AcceptDump("db.sql"); !waited || errors.Join(err, store()) != nil {
			t.Errorf("%+v: still guarded: %v", c, err)
		}
	}
}

func TestADumpIsComparedWithTheNewestAndOnlyOnce(t *testing.T) {
	b := Book{Home: local.Home{Dir: t.TempDir()}, Vault: "shop"}
	found := []settings.Machine{ // the last active one comes first
		{Host: "second", Sources: []settings.Source{{Stream: "db.sql", Bytes: 9000, Time: time.Unix(200, 0)}}},
		{Host: "first", Sources: []settings.Source{{Stream: "db.sql", Bytes: 10, Time: time.Unix(100, 0)}}},
	}
	store := func() error {
		if err := b.Remember(found); err != nil {
			t.Fatal(err)
		}
		r, err := b.GuardDump("db.sql", strings.NewReader(strings.Repeat("x", 100)))
		_, failed := io.Copy(io.Discard, r)
		return errors.Join(err, failed)
	}
	for range 2 {
		if err := store(); !errors.As(err, new(SmallDumpError)) {
			t.Fatalf("a dump of 100 bytes follows one of 9000: %v", err)
		}
	}
	if _, err := b.AcceptDump("db.sql"); errors.Join(err, store()) != nil {
		t.Errorf("an accepted dump waits again: %v", err)
	}
}
