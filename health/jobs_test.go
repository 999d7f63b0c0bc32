//go:build slow

package health_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/health"
	"holdfast/vault/jobs"
)

func TestTheAlarmOfARemovedJobNamesOnlyTheStepThatEndsIt(t *testing.T) {
	s := jobs.State{Name: "old", Now: time.Now()}
	s.File, s.Error = filepath.Join(t.TempDir(), jobs.FileName), "the hook has failed"+health.FirstStep+"mend it, then: holdfast run old"
	for config, isRemoved := range map[string]bool{
		"[jobs.old]\npaths = ['a']":  false,
		"[jobs.old":                  false,
		"[jobs.shop]\npaths = ['a']": true,
		"":                           true,
	} {
		if err := os.WriteFile(s.File, []byte(config), 0o600); err != nil {
			t.Fatal(err)
		}
		alarm := health.OfJobs([]jobs.State{s})[0].String()
		if strings.Contains(alarm, "holdfast run") == isRemoved || strings.HasSuffix(alarm, "holdfast schedule remove old") != isRemoved {
			t.Errorf("with %q: %s", config, alarm)
		}
	}
}
