//go:build slow

package setup

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

const twoJobs = `[notify] # for all
mail = "anna@example.org"
smtp = "mail:587"
smtp_user = "anna"
smtp_password_file = "password"

[jobs.shared]
paths = ["shop", "~/old"]

[jobs.own]
paths = ["shop"]
notify = { webhook = "https://chat.example.org/a" }
`

func TestChangeOfAJob(t *testing.T) {
	top := t.TempDir()
	h := local.Home{Dir: filepath.Join(top, "home"), Cache: filepath.Join(top, "cache")}
	file := filepath.Join(h.Dir, jobs.FileName)
	apply := func(job string, c Change) (string, jobs.Job, error) {
		if err := errors.Join(os.MkdirAll(h.Dir, 0o700), os.WriteFile(file, []byte(strings.ReplaceAll(twoJobs, "\n", "\r\n")), 0o600)); err != nil {
			t.Fatal(err)
		}
		d, _ := jobs.OpenDraft(file)
		d, j, err := c.Apply(d, job, h)
		if err == nil {
			err = d.Save()
		}
		text, _ := os.ReadFile(file)
		return string(text), j, err
	}
	for _, c := range []struct {
		job      string
		change   Change
		old, new string
	}{
		{"shared", Change{Remove: []string{filepath.Join(h.Dir, "shop")}}, `"shop", "~/old"`, `"~/old"`},
		{"shared", Change{Mail: new("a@example.org,b@example.org")}, `"anna@example.org"`, `["a@example.org", "b@example.org"]`},
		{"shared", Change{SMTPUser: new(""), PasswordFile: new("")}, "smtp_user = \"anna\"\nsmtp_password_file = \"password\"\n", ""},
		{"own", Change{Mail: new("")}, `/a" }`, `/a", mail = [] }`},
	} {
		want := strings.ReplaceAll(strings.Replace(twoJobs, c.old, c.new, 1), "\n", "\r\n")
		if got, _, err := apply(c.job, c.change); got != want || err != nil {
			t.Errorf("%v\n%s\nwant\n%s", err, got, want)
		}
	}
	if _, j, err := apply("own", Change{Add: []string{top}}); err != nil || !slices.Contains(j.Values("exclude"), filepath.Join(h.Dir, "vaults")) {
		t.Errorf("the machine's keys would be backed up: %v, %q", err, j.Values("exclude"))
	}
	if _, _, err := apply("shared", Change{SMTP: new("elsewhere:587")}); !errors.Is(err, ErrLogin) {
		t.Errorf("the password goes to another server: %v", err)
	}
	for _, bad := range []Change{{Schedule: "often"}, {Keep: map[string]string{"before": "x"}}, {Remove: []string{top}}, {Add: []string{h.Cache}}} {
		if _, _, err := apply("shared", bad); err == nil {
			t.Errorf("%+v is taken", bad)
		}
	}
}

func TestPathIsRemovedOnlyIfItsBackupsStay(t *testing.T) {
	h := local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	file := filepath.Join(h.Dir, jobs.FileName)
	for by, want := range map[string]error{`["host"]`: ErrMixedPaths, `""`: ErrMixedPaths, `["host", "paths"]`: nil, `"paths,tags"`: nil} {
		if err := os.WriteFile(file, []byte("[jobs.a]\npaths = ['shop', 'old']\nkeep = { daily = 7, group-by = "+by+" }\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		d, _ := jobs.OpenDraft(file)
		if _, _, err := (Change{Remove: []string{filepath.Join(h.Dir, "old")}}).Apply(d, "a", h); !errors.Is(err, want) {
			t.Errorf("group-by = %s: %v", by, err)
		}
	}
}
