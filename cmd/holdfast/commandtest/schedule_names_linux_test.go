//go:build slow

package commandtest

import (
	"os"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/jobcmd"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault/jobs"
)

func TestScheduleThroughLinkedHome(t *testing.T) {
	s := &shoptest.Shop{TB: t, Dir: t.TempDir()}
	dir, link, table := s.Path("home"), s.Path("link"), s.Path("crontab.table")
	s.Must(os.Mkdir(dir, 0o700))
	s.Must(os.Symlink(dir, link))
	s.Must(os.WriteFile(s.Path("crontab"), []byte("#!/bin/sh\n"+`if [ "$1" = -l ]; then cat "$0.table"; else cat >"$0.table"; fi`), 0o700))
	t.Setenv("PATH", s.Dir+":"+os.Getenv("PATH"))
	t.Setenv(cli.EnvCache, s.Path("cache"))
	wantTimers := func(n int) {
		t.Helper()
		if got := s.Read(table); strings.Count(got, "\n") != n {
			t.Fatalf("want %d timers:\n%s", n, got)
		}
	}
	install := func(home string) {
		t.Helper()
		t.Setenv(cli.EnvHome, home)
		a, _, _ := clitest.New()
		job := jobs.Job{Name: "shop", File: s.Path("jobs.toml"), Schedule: jobs.Hourly(1)}
		s.Must(jobcmd.InstallJobs(t.Context(), a, jobs.OpenBook(home), []jobs.Job{job}, unattended.Flags{Scheduler: "cron"}))
		wantTimers(2)
	}
	remove := func(home string, left int) {
		t.Helper()
		t.Setenv(cli.EnvHome, home)
		s.Run(0, "schedule", "remove", "shop")
		wantTimers(left)
	}
	installAsOlderProgram := func() {
		s.Must(jobs.OpenBook(link).SetSetup("shop", jobs.Setup{File: link + "/" + jobs.FileName}))
		s.Must(jobs.OpenBook(link).SetTimer("shop", jobs.Timer{Schedule: jobs.Hourly(1), Scheduler: "cron"}))
		s.Must(os.WriteFile(table, []byte("x # "+jobcmd.JobUnit("shop", jobcmd.PathSuffix(link))+"\nx # "+jobcmd.CheckUnit(jobcmd.PathSuffix(link))+"\n"), 0o600))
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
	s.Must(os.CopyFS(s.Path("copy"), os.DirFS(dir)))
	remove(s.Path("copy"), 2)
	s.Must(os.Rename(dir, s.Path("moved")))
	s.Must(os.Symlink(s.Path("moved"), dir))
	remove(s.Path("moved"), 0)
}
