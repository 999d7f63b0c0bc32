//go:build slow

package recovercmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/app/messages"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/recovery/settings"
)

func TestOnlyASuccessorsNewerDumpTurnsACommandIntoAComment(t *testing.T) {
	first, second := ident.PublicKey{1}, ident.PublicKey{2}
	successor := []settings.Machine{{Device: second, Settings: settings.Settings{Succeeds: []ident.PublicKey{first}}}}
	for name, c := range map[string]struct {
		host, job       string
		machines        []settings.Machine
		absent, comment bool
	}{
		"a successor":       {host: "second", job: "mysql", machines: successor, comment: true},
		"the same name":     {host: "first", job: "mysql", comment: true},
		"another machine":   {host: "second", job: "mysql"},
		"another dump":      {host: "second", job: "mysql-2", machines: successor},
		"one that has gone": {host: "second", job: "mysql", machines: successor, absent: true},
	} {
		dir := t.TempDir()
		older := source{host: "first", job: "mysql", old: "mysql.sql", device: first, time: time.Unix(1e9, 0), restored: filepath.Join(dir, "1")}
		newer := source{host: c.host, job: c.job, old: c.job + ".sql", device: second, time: time.Unix(2e9, 0), restored: filepath.Join(dir, "2")}
		want := []source{older, newer}
		if c.absent {
			want = want[:1]
		}
		for _, d := range want {
			if err := os.WriteFile(d.restored, nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		p := plan{dumps: []source{newer, older}, machines: c.machines}
		p.findLoads()
		if len(p.steps) != len(want) {
			t.Fatalf("%s: %v", name, p.steps)
		}
		for i, d := range want {
			step := p.steps[i]
			isNamed := strings.Contains(step.Text, d.host) && strings.Contains(step.Text, typed.FormatTime(d.time)) && strings.Contains(step.Command, d.restored)
			wantsComment := c.comment && d == older
			if !isNamed || strings.HasPrefix(step.Command, "# ") != wantsComment {
				t.Errorf("%s: %v", name, step)
			}
		}
	}
}

func TestARenamedMachineSucceedsItself(t *testing.T) {
	older := source{host: "first", job: "mysql", old: "mysql.sql", device: ident.PublicKey{1}, time: time.Unix(1, 0)}
	for job, want := range map[string]string{"mysql": "# load", "of-another-host": "load"} {
		newer := older
		newer.host, newer.job, newer.time = "second", job, time.Unix(2, 0)
		if step := new(plan).amongOthers(messages.NextStep{Command: "load"}, older, []source{newer, older}); step.Command != want {
			t.Errorf("with a newer dump of job %s: %v", job, step)
		}
	}
}

func TestThePrintedCommandPutsBackNothingHiddenOrReplaced(t *testing.T) {
	p := plan{sources: []source{
		{old: "/srv", device: ident.PublicKey{1}, time: time.Unix(1, 0)},
		{old: "/srv/shop", device: ident.PublicKey{2}, time: time.Unix(2, 0)},
		{old: "/root/.ssh", device: ident.PublicKey{2}, time: time.Unix(2, 0)},
	}}
	for _, s := range p.sources {
		if why := p.doubt(s); (why == nil) != (s.old == "/srv/shop") {
			t.Errorf("%s: %v", s.old, why)
		}
	}
}
