package root

import (
	"bytes"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
)

// Once -q silences progress, twice the results of a job as well; a list that was asked for is
// printed all the same.
func TestQuietTwice(t *testing.T) {
	for _, c := range []struct {
		args          []string
		quiet, silent bool
	}{
		{[]string{"backup"}, false, false},
		{[]string{"backup", "-q"}, true, false},
		{[]string{"-q", "backup"}, true, false},
		{[]string{"backup", "--quiet=true"}, true, false},
		{[]string{"backup", "-qq"}, true, true},
		{[]string{"-q", "backup", "--quiet"}, true, true},
		{[]string{"backup", "-qq", "--quiet=false"}, false, false},
		{[]string{"snapshots", "-qq"}, true, false},
	} {
		t.Setenv(cli.EnvHome, t.TempDir())
		var out, errs bytes.Buffer
		a := &cli.App{Out: &out, Err: &errs}
		Execute(t.Context(), c.args, a) // it ends early: there is no vault
		if a.Quiet != c.quiet || a.Silent != c.silent {
			t.Errorf("%q: quiet %v, silent %v", c.args, a.Quiet, a.Silent)
		}
		if errs.Len() == 0 {
			t.Errorf("%q: the error is not printed", c.args)
		}
	}
}

// What waits is given in minutes where backups are kept for months.
func TestWaitingTime(t *testing.T) {
	for text, want := range map[string]time.Duration{"5m": 5 * time.Minute, "2h": 2 * time.Hour, "0": 0, "1h30m": 90 * time.Minute} {
		var s cli.Span
		if err := s.Set(text); err != nil || time.Duration(s) != want {
			t.Errorf("%s: %v, %v", text, s, err)
		}
	}
	var s cli.Span
	if s.Set("soon") == nil {
		t.Error("soon is a time")
	}
}

// A job of cron or systemd that has no HOME finds the vaults of its user.
func TestHomeOfTheUser(t *testing.T) {
	u, err := user.Current()
	if err != nil || runtime.GOOS != "linux" {
		t.Skip("no user, or another place for settings")
	}
	for _, name := range []string{"HOME", "XDG_CONFIG_HOME", "XDG_CACHE_HOME", cli.EnvHome, cli.EnvCache} {
		t.Setenv(name, "")
		os.Unsetenv(name)
	}
	h, err := cli.Home()
	if want := filepath.Join(u.HomeDir, ".config", "holdfast"); err != nil || h.Dir != want {
		t.Errorf("without HOME the vaults are in %s, not %s: %v", h.Dir, want, err)
	}
	if want := filepath.Join(u.HomeDir, ".cache", "holdfast"); h.Cache != want {
		t.Errorf("without HOME the cache is in %s, not %s", h.Cache, want)
	}
	t.Setenv("XDG_CACHE_HOME", "relative")
	if h, err := cli.Home(); err != nil || h.Cache != filepath.Join(h.Dir, "cache") {
		t.Errorf("without a cache folder it is %s: %v", h.Cache, err)
	}
}

func TestABadValueNamesItsFlagInJSON(t *testing.T) {
	t.Setenv(cli.EnvHome, t.TempDir())
	for flag, line := range map[string]string{
		"overwrite":        "restore latest --target out --overwrite bogus",
		"mode":             "stats --mode bogus",
		"read-data-subset": "check --read-data-subset bogus",
	} {
		a, _, errs := clitest.New()
		code := Execute(t.Context(), strings.Fields(line+" --json"), a)
		if code != 64 || !strings.Contains(errs.String(), `"input":{"flags":["`+flag+`"]`) {
			t.Errorf("%s: exit code %d, %s", line, code, errs)
		}
	}
}
