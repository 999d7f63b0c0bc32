package logship

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/snapshot/dblog"
)

// inWorld runs a test for each kind of log, with a service that has named its first base.
func inWorld(t *testing.T, test func(*testing.T, *world)) {
	for _, product := range []dblog.Product{dblog.PostgreSQL, dblog.MySQL} {
		t.Run(string(product), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, product, 1)
				w.start()
				w.pass(baseTime + 15*time.Second)
				if s := w.reported(); s.Since.IsZero() || s.Error != "" {
					t.Fatalf("the service begins with %+v", s)
				}
				test(t, w)
			})
		})
	}
}

func (w *world) pass(d time.Duration) { pause(w.t.Context(), d) }

func (w *world) commit() (at dblog.Position) {
	w.server.do(func() {
		w.server.write(500)
		at = w.server.at
	})
	return at
}

func (w *world) newest() dblog.Point {
	w.t.Helper()
	p, err := dblog.Find(w.t.Context(), &w.archive, dblog.Query{})
	if err != nil {
		w.t.Fatal(err)
	}
	return p
}

func (w *world) wantError(text string) {
	w.t.Helper()
	s := w.reported()
	if isFailing := text != ""; !strings.Contains(s.Error, text) || isFailing == s.FailingSince.IsZero() {
		w.t.Fatalf("the service reports %+v, want the error %q", s, text)
	}
}

func TestCommitAfterAQuietTimeTakesTwoSeconds(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for range 70 { // at each phase of the idle records
			w.pass(testEvery + 4100*time.Millisecond)
			at := w.commit()
			w.pass(2 * time.Second)
			if got := w.newest().End; got != at {
				t.Fatalf("the vault has %v, and the server %v", got, at)
			}
		}
	})
}

func TestNumberOfRecords(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		before := len(w.archive.All())
		w.pass(10 * time.Minute)
		if n := len(w.archive.All()) - before; n != 10 {
			t.Errorf("ten idle minutes take %d records", n)
		}
		before = len(w.archive.All())
		for range 600 {
			w.commit()
			w.pass(time.Second)
		}
		if n := len(w.archive.All()) - before; n < 119 || n > 121 {
			t.Errorf("ten busy minutes take %d records", n)
		}
		spans, err := dblog.Spans(t.Context(), &w.archive, "", time.Time{})
		if err != nil || len(spans) != 1 || len(w.decided) != int(spans[0].To.Sub(spans[0].From)/time.Second)+1 {
			t.Errorf("%d seconds have marks, in the spans %v (%v)", len(w.decided), spans, err)
		}
	})
}

func TestOutageLosesNoSecond(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.isAway.Store(true)
		w.pass(effort.Pick(time.Minute, 70*time.Minute)) // an hour fills a record with marks
		at := w.commit()
		second := time.Now().Unix()
		w.pass(5 * time.Minute)
		w.wantError("the gateway is away")
		if files, err := os.ReadDir(w.dir); err != nil || len(files) != 2 {
			t.Errorf("the service keeps %v (%v)", files, err)
		}
		w.commit()
		w.isAway.Store(false)
		w.pass(testEvery + 2*time.Second)
		w.wantError("")
		p, err := w.find(second)
		if err != nil || p.End != at || p.Late < 5*time.Minute {
			t.Fatalf("a second in the outage gives %v, %v late (%v), want %v", p.End, p.Late, err, at)
		}
		w.checkRestore(p)
		if gaps := w.reported().Gaps; len(gaps) != 0 || w.baseRuns() != 1 {
			t.Errorf("there are the gaps %v, and %d bases", gaps, w.baseRuns())
		}
	})
}

func TestRestartsNeedNoBase(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.server.do(w.server.restart)
		w.pass(10 * time.Second)
		w.commit()
		w.stop()
		w.pass(30 * time.Second)
		at := w.commit()
		w.start()
		w.pass(3 * time.Second)
		if p := w.newest(); p.End != at || w.baseRuns() != 1 {
			t.Fatalf("the vault has %v and %d bases, and the server %v", p.End, w.baseRuns(), at)
		}
		w.checkRestore(w.newest())
		spans, err := dblog.Spans(t.Context(), &w.archive, "", time.Time{})
		gaps := w.reported().Gaps
		if err != nil || len(spans) != 2 || len(gaps) != 1 {
			t.Fatalf("there are the spans %v and the gaps %v (%v)", spans, gaps, err)
		}
		if want := (dblog.Span{From: spans[0].To.Add(time.Second), To: spans[1].From.Add(-time.Second)}); !gaps[0].From.Equal(want.From) || !gaps[0].To.Equal(want.To) {
			t.Errorf("the gap is %v, want %v", gaps[0], want)
		}
	})
}

func TestBasesAfterBreaksBackOff(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.server.do(w.server.promote)
		w.pass(time.Minute)
		w.wantError("")
		if base := w.newest().Base.Snapshot; base != "base2" {
			t.Fatalf("after the first break, the records name %s", base)
		}
		w.server.do(w.server.promote)
		w.pass(50 * time.Minute)
		w.kill()
		w.start()
		w.pass(time.Minute)
		w.wantError("without a new base")
		w.pass(10 * time.Minute)
		w.wantError("")
		if runs := w.baseRuns(); runs != 3 {
			t.Errorf("the job has run %d times", runs)
		}
	})
}

func TestAnotherVaultGetsANewChain(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.stop()
		w.vault = "second"
		w.start()
		w.pass(time.Minute)
		if base := w.newest().Base.Snapshot; base != "base2" {
			t.Errorf("the records name %s", base)
		}
	})
}

func TestFaultsAreReported(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		during := func(text string, set func(bool)) {
			t.Helper()
			set(true)
			w.commit()
			w.pass(70 * time.Second)
			w.wantError(text)
			set(false)
			w.pass(70 * time.Second)
			w.wantError("")
		}
		clock := func(d time.Duration) func(bool) {
			return func(isOff bool) {
				w.clockError.Store(0)
				if isOff {
					w.clockError.Store(int64(d))
				}
			}
		}
		during("the server is down", func(isDown bool) { w.server.do(func() { w.server.isDown = isDown }) })
		during("ahead of the gateway's", clock(5*time.Second))
		during("behind the gateway's", clock(-time.Minute))

		away := w.server.folder + "-away"
		w.server.must(os.Rename(w.server.folder, away))
		w.pass(70 * time.Second)
		w.wantError("log.folder")
		w.server.must(os.Rename(away, w.server.folder))
		w.pass(70 * time.Second)
		w.wantError("")
		if runs := w.baseRuns(); runs != 1 {
			t.Errorf("the job has run %d times", runs)
		}
	})
}

func TestServiceWaitsOnAStandby(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.server.do(func() {
			w.server.isStandby = true
			w.server.restart()
		})
		w.pass(2 * time.Minute)
		records := len(w.archive.All())
		w.pass(10 * time.Minute)
		if s := w.reported(); !s.Standby || s.Error != "" || len(w.archive.All()) != records {
			t.Fatalf("on a standby, the service reports %+v", s)
		}
		w.server.do(func() {
			w.server.isStandby = false
			w.server.promote()
		})
		w.pass(time.Minute)
		w.checkRestore(w.newest())
		if base := w.newest().Base.Snapshot; base != "base2" {
			t.Errorf("after the promotion, the records name %s", base)
		}
	})
}

// The server has moved to a copy of its folder. The old one has the same names and sizes.
func TestStaleFolderIsNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, dblog.PostgreSQL, 1)
		w.start()
		w.pass(time.Minute)
		at := w.commit()
		w.pass(time.Minute)
		w.server.do(func() {
			w.server.folder = t.TempDir()
			w.server.write(3 * testPage)
		})
		w.pass(2 * time.Minute)
		w.wantError("is not the file that the server writes")
		if got := w.newest().End; got != at {
			t.Errorf("the vault has %v, and the old folder %v", got, at)
		}
	})
}

// What the server has done meanwhile is not in its log, so the old base is of no use afterwards.
func TestUnfitServerBreaksTheChain(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.server.do(func() { w.server.isUnfit = true })
		w.pass(2 * time.Minute)
		w.wantError("cannot restore")
		w.server.do(func() { w.server.isUnfit = false })
		w.pass(time.Minute)
		w.wantError("")
		if base := w.newest().Base.Snapshot; base != "base2" {
			t.Errorf("the records name %s", base)
		}
	})
}
