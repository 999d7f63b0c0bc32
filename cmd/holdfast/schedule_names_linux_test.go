package main

import (
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"holdfast/vault/jobs"
)

func TestScheduleThroughLinkedHome(t *testing.T) {
	s := &shop{TB: t, dir: t.TempDir()}
	dir, link, table := s.path("home"), s.path("link"), s.path("crontab.table")
	s.must(os.Mkdir(dir, 0o700))
	s.must(os.Symlink(dir, link))
	s.must(os.WriteFile(s.path("crontab"), []byte("#!/bin/sh\n"+`if [ "$1" = -l ]; then cat "$0.table"; else cat >"$0.table"; fi`), 0o700))
	t.Setenv("PATH", s.dir+":"+os.Getenv("PATH"))
	t.Setenv(envCache, s.path("cache"))
	wantTimers := func(n int) {
		t.Helper()
		if got := s.read(table); strings.Count(got, "\n") != n {
			t.Fatalf("want %d timers:\n%s", n, got)
		}
	}
	install := func(home string) {
		t.Helper()
		t.Setenv(envHome, home)
		a, _, _ := testApp()
		var c cobra.Command
		c.SetContext(t.Context())
		job := jobs.Job{Name: "shop", File: s.path("jobs.toml"), Schedule: jobs.Hourly(1)}
		s.must(a.installJobs(&c, jobs.OpenBook(home), []jobs.Job{job}, scheduleFlags{scheduler: "cron"}))
		wantTimers(2)
	}
	remove := func(home string, left int) {
		t.Helper()
		t.Setenv(envHome, home)
		s.run(0, "schedule", "remove", "shop")
		wantTimers(left)
	}
	installAsOlderProgram := func() {
		s.must(jobs.OpenBook(link).SetSetup("shop", jobs.Setup{File: link + "/" + jobs.FileName}))
		s.must(jobs.OpenBook(link).SetTimer("shop", jobs.Timer{Schedule: jobs.Hourly(1), Scheduler: "cron"}))
		s.must(os.WriteFile(table, []byte("x # "+jobUnit("shop", pathSuffix(link))+"\nx # "+checkUnit(pathSuffix(link))+"\n"), 0o600))
	}
	for one, other := range map[string]string{dir: link, link: dir} {
		installAsOlderProgram()
		remove(one, 0)
		installAsOlderProgram()
		install(other)
		install(one)
		remove(other, 0)
	}
	install(link)
	s.must(os.CopyFS(s.path("copy"), os.DirFS(dir)))
	remove(s.path("copy"), 2)
	s.must(os.Rename(dir, s.path("moved")))
	s.must(os.Symlink(s.path("moved"), dir))
	remove(s.path("moved"), 0)
}
