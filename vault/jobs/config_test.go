package jobs

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
)

const shop = "[jobs.shop]\npaths = '-odd'\n"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func jobOf(t *testing.T, text string) Job {
	t.Helper()
	c, err := parse("holdfast.toml", []byte(text))
	must(t, err)
	return c.Jobs[0]
}

func TestValuesInForce(t *testing.T) {
	j := jobOf(t, "\ufeffvault = 'a'\r\nlimit_upload = '1MB'\r\n"+shop+"vault = 'b'\nkeep = {within-daily = '7d', group-by = ['host', 'tags']}")
	for key, want := range map[string]string{
		"vault": "b", "retry-lock": "2h", "limit-upload": "1MB", "paths": "-odd", "keep.within-daily": "7d", "keep.group-by": "host,tags",
	} {
		if got := j.Value(key); got != want {
			t.Errorf("%s: got %s, want %s", key, got, want)
		}
	}
}

func TestWhichKeysAreKeepRules(t *testing.T) {
	for text, want := range map[string]bool{"": false, "keep.tag = []": false, "keep.last = 1": true, "keep.hold = false": true, "keep.group-by = []": true} {
		if got := jobOf(t, shop+text).Keeps(); got != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func TestMistakesAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"":                                      "there is no job",
		"[jobs.'../x']":                         "is not a job",
		"keep.last = 1\n" + shop:                "belongs to one job",
		shop + "excludes = 'a'":                 "has the key exclude",
		shop + "keep-daily = 7":                 "has the key keep.daily",
		shop + "keep.tag = ''":                  "empty",
		shop + "command = ['a']":                "either",
		shop + "command = 'a | b'":              "as a list",
		shop + "tags = 'a,job:other'":           "reserved",
		shop + `exclude = "C:\new"`:             "single quotes",
		shop + "notify.webhook = 'SECRET'":      "write a URL",
		shop + "retry-lock = 0\nretry_lock = 1": "twice",
		shop + "schedule = 'every 7h'":          "not a schedule",
		shop + "schedule = 'monthly 31 3:00'":   "not a schedule",
	} {
		if _, err := parse("f", []byte(text)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestRedact(t *testing.T) {
	for _, url := range []string{"https://h/SECRET", "https://h?SECRET", "pg://u:SECRET@h/db", "pg://SECRET:1/SECRET@h", "pg://u:%SECRET@h"} {
		if got := Redact("get " + url + " failed"); strings.Contains(got, "SECRET") || !strings.HasSuffix(got, "... failed") {
			t.Error(got)
		}
	}
}

func TestFileThatOthersCanChange(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs modes")
	}
	dir, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	file := filepath.Join(dir, FileName)
	must(t, errors.Join(os.WriteFile(file, []byte(shop), 0o600), os.Symlink(file, link)))
	for modes, want := range map[[2]os.FileMode]error{
		{0o755, 0o644}: nil, {0o777 | os.ModeSticky, 0o600}: nil, {0o700, 0o622}: ErrWritable, {0o700, 0o602}: ErrWritable, {0o777, 0o600}: ErrWritable,
	} {
		must(t, errors.Join(os.Chmod(dir, modes[0]), os.Chmod(file, modes[1])))
		for _, path := range []string{file, link} {
			if _, err := Load(path); !errors.Is(err, want) {
				t.Errorf("%v: %v", modes, err)
			}
		}
	}
}

func TestStepsAfterAFailure(t *testing.T) {
	j := jobOf(t, shop+"before = 'before'\nafter = 'after'\nkeep.last = 1\ntimeout = '1h'")
	for fails, want := range map[string]string{
		"": "before backup after forget", "before": "before after", "backup": "before backup after",
		"slow backup": "before backup after", "after": "before backup after", "forget": "before backup after forget",
	} {
		synctest.Test(t, func(t *testing.T) {
			var ran []string
			step := func(ctx context.Context, name string, _ []string) error {
				must(t, ctx.Err())
				switch ran = append(ran, name); fails {
				case name:
					return os.ErrInvalid
				case "slow " + name:
					<-ctx.Done()
				}
				return ctx.Err()
			}
			named := func(name string) func(context.Context) error {
				return func(ctx context.Context) error { return step(ctx, name, nil) }
			}
			err := j.Run(t.Context(), Steps{step, named("backup"), named("forget")})
			if strings.Join(ran, " ") != want || (err == nil) != (fails == "") || errors.Is(err, ErrTimeout) != (fails == "slow backup") {
				t.Errorf("%q fails: ran %v: %v", fails, ran, err)
			}
		})
	}
}

// No file widens what keep rules see, or has a schedule that is never due or cannot be stored.
func FuzzConfig(f *testing.F) {
	for _, s := range []string{"fri-mon 3:00", "every 15m", "monthly 28 0:00", "hourly", "daily 3:30, 15:45; sun 1:00", "*/5 9-17 1,15 jan-jun 7", "@weekly"} {
		f.Add([]byte(shop + "tags = ['a']\nforce = true\nkeep = {last = 1, tag = 'b'}\nschedule = '" + s + "'"))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		c, _ := parse("f", data)
		for _, j := range c.Jobs {
			if j.Tag() != "job:"+j.Name || strings.Contains(j.Tag(), ",") {
				t.Error(j.Tag())
			}
			again, _ := ParseSchedule(j.Schedule.String())
			if next := j.Schedule.Next(hour(0)); next.After(hour(0)) == j.Schedule.IsZero() || !next.Equal(again.Next(hour(0))) {
				t.Error(j.Schedule, next)
			}
		}
	})
}

func TestPatternsReachBackupAsWritten(t *testing.T) {
	home, err := os.UserHomeDir()
	must(t, err)
	for text, want := range map[string]string{
		"exclude = ['~/a/*', '!~/a/b', '!~c']": "exclude=" + home + "/a/* exclude=!" + home + "/a/b exclude=!~c",
		"iexclude = '!~/a'":                    "iexclude=!" + home + "/a",
		"exclude_file = 'f'\nexclude = '!a'":   "exclude-file=f exclude=!a",
		"exclude = '!a'\nexclude_file = 'f'":   "exclude=!a exclude-file=f",
	} {
		j := jobOf(t, shop+text)
		var patterns []string
		for _, key := range j.InFileOrder("exclude", "exclude-file", "iexclude") {
			for _, value := range j.Values(key) {
				patterns = append(patterns, key+"="+value)
			}
		}
		if got := strings.Join(patterns, " "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestLinkThatOthersCanChange(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs modes")
	}
	dir := t.TempDir()
	t.Chdir(dir)
	must(t, errors.Join(os.MkdirAll("own/sub", 0o700), os.Mkdir("shared", 0o700), os.WriteFile("own/file", []byte(shop), 0o600),
		os.Symlink("../own/file", "shared/file"), os.Symlink("../own/sub/", "shared/sub"),
		os.Symlink(dir+"/shared/file", "absolute"), os.Symlink("shared/file", "relative"), os.Symlink("shared/sub/../file", "back")))
	for mode, want := range map[os.FileMode]error{0o755: nil, 0o777: ErrWritable} {
		must(t, os.Chmod("shared", mode))
		for _, link := range []string{"absolute", "relative", "back"} {
			if _, err := Load(link); !errors.Is(err, want) {
				t.Errorf("%s, %v: %v", link, mode, err)
			}
		}
	}
}

func TestEmptyValueTurnsASharedRouteOff(t *testing.T) {
	n := jobOf(t, "notify = {mail = 'anna@example.org', exec = 'true'}\n"+shop+"notify = {mail = '', exec = ''}").Notify()
	if len(n.Mail) > 0 || n.Exec != "" {
		t.Errorf("mail %q, exec %q", n.Mail, n.Exec)
	}
}
