//go:build slow

package setup

import (
	"testing"
	"time"

	"holdfast/app/backup/servers"
	"holdfast/app/logsetup"
	"holdfast/snapshot/dblog"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

func TestADumpLosesItsLongestPause(t *testing.T) {
	for schedule, hours := range map[string]time.Duration{"daily 03:30": 24, "daily 03:30, 12:30": 15, "mon-fri 22:00": 72, "every 6h": 6, "": 0} {
		p := Plan{Request: Request{Schedule: schedule}, Now: time.Now}
		if got := p.DumpGap(servers.Server{}); got != hours*time.Hour {
			t.Errorf("%q: %v", schedule, got)
		}
	}
}

func TestADatabaseTakesNoNameOfAnother(t *testing.T) {
	p := Plan{Request: Request{Name: "shop"}, Home: local.Home{Dir: t.TempDir()}}
	l := &Log{Facts: logsetup.Facts{Product: dblog.PostgreSQL}}
	if got := p.databaseName(l, LogSite{}); got != "postgresql" {
		t.Errorf("the first is called %s", got)
	}
	site := LogSite{foreign: []string{"postgresql"}}
	if got := p.databaseName(l, site); got != "postgresql-2" {
		t.Errorf("beside another machine's, it is called %s", got)
	}
	var err error
	p.Draft, err = jobs.Draft{Config: jobs.Config{File: p.Home.Dir + "/holdfast.toml"}}.WithJob(jobs.NewJob{
		Name: "other", Command: []string{"pg_basebackup"}, StdinName: "other.tar", Schedule: "daily 03:30",
		Log: jobs.LogKeys{Client: "psql", Folder: "/wal", KeyFile: p.logKeyPath("postgresql-2")},
	})
	if err != nil {
		t.Fatal(err)
	}
	if got := p.databaseName(l, site); got != "postgresql-3" {
		t.Errorf("beside another server's too, it is called %s", got)
	}
}
