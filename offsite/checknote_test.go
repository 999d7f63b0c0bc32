//go:build slow

package offsite_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

func (s *shop) record(id string) destination.Record {
	r, err := s.config.Book().Load(id)
	must(s.t, err)
	return r
}

// note checks the bucket, and notes the findings.
func (s *shop) note(before destination.Record) error {
	reports, err := offsite.Check(s.t.Context(), s.bucket, offsite.CheckOptions{Now: s.clock.Now()})
	_, err = offsite.NoteCheck(s.t.Context(), s.config, before, offsite.Findings{At: before.Address, Reports: reports, Err: err})
	return err
}

// The invariant: whichever part of a copy is lost or rots, a check that sees it leaves harm in the record.
// The next plain run mends the copy, and the harm stays until a verification finds none.
func TestFailedCheckIsAnAlarmUntilTheCopyIsVerified(t *testing.T) {
	s := newShop(t)
	entry := s.backup(s.job, t.TempDir(), 600_000)
	vault := s.run(s.id).Vault
	must(t, s.note(s.record(s.id)))
	for _, c := range []struct {
		folder string
		harm   func(remote.Version)
	}{
		{layout.ShardsOf(vault), s.bucket.Rot},
		{layout.ShardsOf(vault), s.bucket.Lose},
		{layout.Object{Kind: layout.Entry, ID: entry}.Name(vault), s.bucket.Lose},
		{"", s.bucket.Lose},
	} {
		if r := s.record(s.id); r.Harm != (destination.Harm{}) {
			t.Fatalf("a sound copy has %+v", r.Harm)
		}
		for _, v := range s.versions(c.folder) {
			c.harm(v)
		}
		must(t, s.note(s.record(s.id)))
		first := s.record(s.id)
		must(t, s.note(first))
		if again := s.record(s.id); !first.AwaitsRepair() || again.Harm != first.Harm {
			t.Fatalf("%q: the checks leave %+v and %+v", c.folder, first.Harm, again.Harm)
		}
		mended, err := offsite.Run(t.Context(), s.config, s.id, offsite.RunOptions{})
		must(t, err)
		if r := s.check(); r.Missing+r.Damaged > 0 || mended.Harm == (destination.Harm{}) {
			t.Fatalf("%q: the run leaves %+v, and notes %+v", c.folder, r, mended.Harm)
		}
		_, err = offsite.Run(t.Context(), s.config, s.id, offsite.RunOptions{Depth: offsite.Wholly})
		must(t, err)
	}
}

func TestCheckRaisesNoFalseAlarm(t *testing.T) {
	s, dir, disk := newShop(t), t.TempDir(), t.TempDir()
	s.backup(s.job, dir, 1000)
	must(t, s.note(s.record(s.id))) // before the first upload
	s.run(s.id)
	s.backup(s.job, dir, 2000)
	before := s.record(s.id)
	must(t, s.note(before)) // the copy is only behind
	s.run(s.id)
	lacking := offsite.Findings{At: before.Address, Reports: []offsite.Report{{Vault: before.Vault, Missing: 1}}}
	if _, err := offsite.NoteCheck(t.Context(), s.config, before, lacking); !errors.Is(err, offsite.ErrChanged) {
		t.Errorf("beside an upload: %v", err)
	}
	if s.run(s.id).Sampled == 0 {
		t.Error("the next run does not settle the doubt")
	}

	at, err := remote.ParseAddress(disk)
	must(t, err)
	trial, err := offsite.Try(t.Context(), s.config, offsite.Addition{Address: at, NoLocks: true})
	must(t, err)
	must(t, trial.Accept(t.Context()))
	before = s.run(trial.Record.ID).Record
	duplicate := filepath.Join(t.TempDir(), "duplicate")
	must(t, os.CopyFS(duplicate, os.DirFS(disk)))
	lacking.At, err = remote.ParseAddress(duplicate)
	must(t, err)
	if _, err := offsite.NoteCheck(t.Context(), s.config, before, lacking); !errors.Is(err, destination.ErrUnknown) {
		t.Errorf("of a duplicate: %v", err)
	}
}
