//go:build slow

package releasecmd

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"holdfast/cmd/holdfast/deleting"
	"holdfast/snapshot/retention"
	"holdfast/vault/catalog"
	"holdfast/vault/jobs"
)

func TestKeepRulesOfAJobSeeOnlyItsSnapshots(t *testing.T) {
	const text = "[jobs.shop]\npaths = '.'\ntags = 'other'\n" +
		"keep = {last = '012', within = '1h', daily = 'unlimited', within-weekly = '2h', tag = 'a,b', group-by = [], hold = true}"
	file := filepath.Join(t.TempDir(), jobs.FileName)
	if err := errors.Join(os.Chmod(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	c, err := jobs.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	want := deleting.ForgetFlags{
		Filter: catalog.Filter{Tags: []string{"job:shop"}, Devices: []string{"KEY"}, Hosts: []string{"till"}},
		Policy: retention.Policy{
			Last: 12, Within: time.Hour, Daily: retention.All, WithinWeekly: 2 * time.Hour,
			Tags: [][]string{{"a", "b"}}, By: retention.Grouping{AnyHost: true, AnyPaths: true},
		},
		Tags: []string{"a,b"}, Hold: true,
	}
	if got, err := forgetOfJob(c.Jobs[0], "KEY", "till"); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}
