package jobs

import (
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const baseJob = "[jobs.db]\ncommand = ['pg_basebackup']\nstdin-name = 'db.tar'\n"

func TestLogKeys(t *testing.T) {
	const whole = "log = { client = 'psql -XqAt', folder = 'wal', key-file = 'db.key'"
	file := filepath.Join(t.TempDir(), FileName)
	for text, every := range map[string]time.Duration{whole + " }": 5 * time.Second, whole + ", every = '1s' }": time.Second} {
		c, err := parse(file, []byte(baseJob+text))
		if err != nil {
			t.Fatal(err)
		}
		want := LogKeys{"psql -XqAt", filepath.Join(filepath.Dir(file), "wal"), filepath.Join(filepath.Dir(file), "db.key"), every}
		if got := c.Jobs[0].Log; got != want {
			t.Errorf("%s gives %+v, want %+v", text, got, want)
		}
	}
	for text, want := range map[string]string{
		baseJob + "log.every = '5s'":                        "log.client is missing",
		baseJob + "log = { client = 'psql', folder = '/' }": "log.key-file is missing",
		baseJob + whole + ", every = '500ms' }":             "log.every: ",
		baseJob + whole + ", every = '0s' }":                "log.every: ",
		baseJob + whole + ", every = '5m' }":                `from "1s" to "60s"`,
		"[jobs.db]\npaths = '/srv'\n" + whole + " }":        "command is missing",
		"log.client = 'psql'\n" + baseJob:                   "belongs to one job",
	} {
		if _, err := parse(file, []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %v, want %q", text, err, want)
		}
	}
}

func TestDraftAddsAndRemovesLogKeys(t *testing.T) {
	dir := t.TempDir()
	keys := LogKeys{`psql -XqAt -h "/run/a b"`, filepath.Join(dir, "wal"), filepath.Join(dir, "db.key"), 2 * time.Second}
	d, err := Draft{Config: Config{File: filepath.Join(dir, FileName)}}.WithJob(NewJob{Name: "db", Command: []string{"mysqldump", BaseFlags}, StdinName: "db.sql", Log: keys})
	if err != nil {
		t.Fatal(err)
	}
	if j := d.Jobs[0]; j.Log != keys || !j.TakesBaseFlags() {
		t.Errorf("the job reads back with %+v:\n%s", j.Log, d.text)
	}
	if d, err = d.WithEdits(LogKeys{}.Edits("db")...); err != nil {
		t.Fatal(err)
	}
	if d.Jobs[0].HasLog() {
		t.Errorf("the keys are still there:\n%s", d.text)
	}
}
