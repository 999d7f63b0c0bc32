package jobs

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/snapshot/dblog"
)

func TestWhenALogHasFailed(t *testing.T) {
	on := time.Date(2027, 1, 10, 12, 0, 0, 0, time.UTC)
	at := func(seconds int) time.Time { return on.Add(time.Duration(seconds) * time.Second) }
	marked := dblog.Status{Updated: at(100), LastMark: at(90)}
	for name, c := range map[string]struct {
		reports []dblog.Status
		now     int
		want    time.Time
	}{
		"just turned on":          {nil, 200, time.Time{}},
		"never started":           {nil, 250, on},
		"a gateway restarts":      {[]dblog.Status{marked, {Updated: at(160), LastMark: at(90), Error: "refused", FailingSince: at(150)}}, 300, time.Time{}},
		"silent, within 5 min":    {[]dblog.Status{marked}, 90 + 250, at(90)},
		"restarts excuse nothing": {[]dblog.Status{marked, {Updated: at(330)}}, 340, at(90)},
		"a standby waits":         {[]dblog.Status{marked, {Updated: at(900), Standby: true}}, 1000, time.Time{}},
		"a standby's service end": {[]dblog.Status{{Updated: at(900), Standby: true}}, 1200, at(900)},
		"marks that do not count": {[]dblog.Status{{Updated: at(400), LastMark: at(399), Error: "wrong clock", FailingSince: at(100)}}, 400, at(100)},
		"the clock is set back":   {[]dblog.Status{marked}, -3600, at(90)},
	} {
		book := OpenBook(t.TempDir())
		if err := book.ExpectLog("db", "postgresql", on); err != nil {
			t.Fatal(err)
		}
		for _, report := range c.reports {
			s, _ := book.State("db", report.Updated)
			if err := errors.Join(book.SetFollowing("db", s.With(report)), book.ExpectLog("db", "postgresql", report.Updated)); err != nil {
				t.Fatal(err)
			}
		}
		s, _ := book.State("db", at(c.now))
		if got := s.LogFailedAt(); !got.Equal(c.want) || (s.Alarm() == "") != c.want.IsZero() {
			t.Errorf("%s: failed at %v with the alarm %q, want %v", name, got, s.Alarm(), c.want)
		}
	}
}

func TestALongBaseRaisesNoAlarm(t *testing.T) {
	book, now := OpenBook(t.TempDir()), time.Now()
	if err := book.ExpectLog("db", "mysql", now); err != nil {
		t.Fatal(err)
	}
	s, _ := book.State("db", now)
	_, err := book.Record(t.Context(), s, Recording{
		Counts: true, Now: func() time.Time { return now }, Warn: func(err error) { t.Error(err) },
		Work: func() error {
			now = now.Add(time.Hour)
			return book.SetFollowing("db", s.With(dblog.Status{Updated: now, LastMark: now}))
		},
		Tell: func(_ context.Context, s State) error {
			if s.Alarm() != "" {
				t.Errorf("the routes get the alarm %s", s.Alarm())
			}
			return nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestOneProcessFollowsAJob(t *testing.T) {
	book := OpenBook(t.TempDir())
	end, err := book.BeginFollowing(t.Context(), "db")
	if err := errors.Join(err, book.ExpectLog("db", "mysql", time.Now())); err != nil {
		t.Fatal(err)
	}
	if s, _ := book.State("db", time.Now()); !s.LogRuns {
		t.Error("the service does not show")
	}
	if err := book.EndLog("db"); err != nil {
		t.Fatal(err)
	}
	if book.SetFollowing("db", Following{Log: &dblog.Status{}}) == nil {
		t.Error("a late report has turned the log on again")
	}
	end()
	if book.IsFollowed("db") {
		t.Error("the service shows after its end")
	}
}

func TestOnlyABaseGetsItsFlagsAndItsTag(t *testing.T) {
	c, err := parse(filepath.Join(t.TempDir(), FileName), []byte("[jobs.db]\ncommand = ['dump', '$HOLDFAST_BASE_FLAGS', '-A']\nstdin-name = 'db.sql'\ntags = 'own'\n"))
	if err != nil {
		t.Fatal(err)
	}
	plain := c.Jobs[0]
	base := plain.AsBase("log:mysql", []string{"--a", "--b"})
	if words, env := base.Command(); !slices.Equal(words, []string{"dump", "--a", "--b", "-A"}) || env[0] != "HOLDFAST_BASE_FLAGS=--a --b" {
		t.Errorf("a base runs %q with %q", words, env)
	}
	if base.Value("tags") != "own,log:mysql" || !base.IsOn("small-chunks") {
		t.Errorf("a base has the settings %v", base.Settings())
	}
	if words, env := plain.Command(); !slices.Equal(words, []string{"dump", "-A"}) || env[0] != "HOLDFAST_BASE_FLAGS=" || plain.Value("tags") != "own" {
		t.Errorf("an ordinary dump runs %q with %q and the tags %q", words, env, plain.Value("tags"))
	}
}

func TestDraftRemovesOneJob(t *testing.T) {
	const (
		before = "# all\nvault = 'shop'\n\n[jobs.db-2]\npaths = '/a'\n\n"
		job    = "[jobs.db]\n# its own\ncommand = ['x']\nstdin-name = 'x'\n[jobs.db.keep]\ndaily = 3\n\n"
		after  = "# of the next\n[jobs.web]\npaths = '/b'\n"
	)
	empty := Draft{Config: Config{File: filepath.Join(t.TempDir(), FileName)}}
	d, err := empty.with(before + job + after)
	if err != nil {
		t.Fatal(err)
	}
	if d, err = d.WithoutJob("db"); err != nil || d.text != before+after {
		t.Errorf("the rest is %q: %v", d.text, err)
	}
	if d, err = empty.with("[jobs]\ndb = { paths = '/a' }\nweb = { paths = '/b' }\n"); err != nil {
		t.Fatal(err)
	}
	if _, err = d.WithoutJob("db"); err == nil || !strings.Contains(err.Error(), "by hand") {
		t.Errorf("an inline job gives %v", err)
	}
}
