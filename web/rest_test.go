//go:build slow

package web

import (
	"context"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/health/situation"
	"holdfast/vault/jobs"
)

// withHeldStore gives the vaults a store, and counts the page's holds on it.
func (m *machine) withHeldStore(holds *atomic.Int64) *machine {
	m.store.take = func() func() {
		holds.Add(1)
		return func() { holds.Add(-1) }
	}
	return m.withStore(situation.Store{Folders: []situation.Folder{{Path: "/mnt/a"}}})
}

func TestAnUnmountedDiskIsNoAlarmAndAFailedJobIsOne(t *testing.T) {
	var holds atomic.Int64
	var isMounted atomic.Bool
	f := healthy()
	f.dead.Store(true)
	m := newMachine(t, []string{"shop"}, f).withHeldStore(&holds)
	m.cfg.UnmountedBy = func(string) (jobs.State, bool) {
		return jobs.State{Name: "nightly", Unmounted: []string{"/mnt/a"}}, !isMounted.Load()
	}
	m.serve().until("vault/shop/snapshots", "unmounted between its runs")
	if body := m.until("vault/shop/", "unmounted between its runs"); !strings.Contains(body, "hero still") || holds.Load() != 0 {
		t.Errorf("%d holds:\n%s", holds.Load(), body)
	}

	m.ahead.Store(int64(freshFor))
	m.until("vault/shop/", "unmounted between its runs")
	if timers := &m.vault("shop").resting; !timers.peek().Busy && m.now().Sub(timers.peek().At) >= freshFor {
		t.Error("the timers and the copies are not looked at again")
	}

	record := func(failure error) {
		_, _ = jobs.OpenBook(m.cfg.Home.Dir).Record(t.Context(), jobs.State{Name: "nightly"}, jobs.Recording{
			Counts: true, Now: m.now, Work: func() error { return failure }, Describe: func(err error) jobs.Failure { return jobs.Failure{Text: err.Error()} },
			Tell: func(context.Context, jobs.State) error { return nil }, Warn: func(err error) { t.Error(err) },
		}) // it returns that failure
	}
	record(jobs.ErrHook)
	if body := m.until("vault/shop/", "</bdi> has failed"); !strings.Contains(body, "hero watch") || !strings.Contains(body, "unmounted between") {
		t.Error(body)
	}
	m.until("vault/shop/jobs", "某条命令失败了", "Accept-Language", "zh")

	record(nil)
	m.until("vault/shop/", "last succeeded on")
	m.until("vault/shop/deletions", "not in use now")
	f.dead.Store(false)
	isMounted.Store(true)
	if m.until("vault/shop/", safeWords); holds.Load() != 1 {
		t.Errorf("%d holds", holds.Load())
	}
}

func TestAJobFromThePageCanStopTheStoreInItsAfterHook(t *testing.T) {
	var holds atomic.Int64
	m := newMachine(t, []string{"shop"}, healthy()).withHeldStore(&holds)
	m.standIn(`echo it has begun; until [ -e "$0.end" ]; do sleep 0.05; done`)
	m.write("holdfast.toml", "[jobs.nightly]\npaths = ['/srv/shop']\nafter = 'umount /mnt/a'\n")
	m.serve().ask("POST", m.url+"vault/shop/jobs", url.Values{"job": {"nightly"}})
	m.until("vault/shop/jobs", "it has begun")
	during := holds.Load()
	m.write("program.end", "")
	m.until("vault/shop/jobs", "The run has succeeded")
	if during != 0 || holds.Load() != 1 {
		t.Errorf("%d holds during the run, and %d after it", during, holds.Load())
	}
}

func TestAPageThatNoBrowserAsksLetsGoOfTheStore(t *testing.T) {
	var holds atomic.Int64
	m := newMachine(t, []string{"shop"}, healthy()).withHeldStore(&holds)
	wantAfter := func(pause time.Duration, want int64, when string) {
		t.Helper()
		m.ahead.Add(int64(pause))
		m.letGoIfIdle()
		if got := holds.Load(); got != want {
			t.Errorf("%s: %d holds", when, got)
		}
	}
	m.useStore()()
	wantAfter(liveSlow, 1, "between two renewals")
	wantAfter(idleAfter, 0, "without a browser")
	done := m.useStore()
	wantAfter(idleAfter, 1, "during a download")
	done()
	m.tasks[taskKey{"restore", "shop"}] = &task{view: taskView{Running: true}}
	wantAfter(idleAfter, 1, "during a restore")
}
