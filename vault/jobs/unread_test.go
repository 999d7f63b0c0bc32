package jobs_test

import (
	"context"
	"errors"
	"path/filepath"
	"testing"

	"holdfast/vault/jobs"
)

func newJob(t *testing.T) jobs.Job {
	d, err := jobs.OpenDraft(filepath.Join(t.TempDir(), jobs.FileName))
	if err == nil {
		d, err = d.WithJob(jobs.NewJob{Name: "shop", Paths: []string{t.TempDir()}, Keep: jobs.Keep{Days: 7, Monthly: 12}})
	}
	if err != nil {
		t.Fatal(err)
	}
	return d.Jobs[0]
}

func TestKeepRulesFollowABackupThatOnlyLacksFiles(t *testing.T) {
	failed := errors.New("failed")
	for end, want := range map[error]bool{failed: false, jobs.UnreadError{Err: failed}: true} {
		thinned := false
		err := newJob(t).Run(t.Context(), jobs.Steps{
			Backup: func(context.Context) error { return end },
			Forget: func(context.Context) error { thinned = true; return nil },
		})
		if thinned != want || !errors.Is(err, failed) {
			t.Errorf("%T: keep rules ran: %t; the run ended with %v", end, thinned, err)
		}
	}
}
