//go:build slow

package health

import (
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/concern"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/placement/holdings"
)

func TestWhatACopyCountsFor(t *testing.T) {
	const day = destination.Day
	now := time.Date(2027, 1, 15, 12, 0, 0, 0, time.Local)
	folder, err := remote.ParseAddress(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	bucket, err := remote.ParseAddress("s3:https://s3.example.com/shop-copy")
	if err != nil {
		t.Fatal(err)
	}
	type record = destination.Record
	onDisk := func(r *record) { r.Address, r.Locked = folder, false }
	for name, c := range map[string]struct {
		change   func(*record)
		kitHere  bool
		survives bool
		text     string
		kinds    []concern.Kind
	}{
		"locked":    {func(*record) {}, false, true, "survives the loss of this machine, as of 03:41 today; locked until 31 March", nil},
		"only held": {func(r *record) { r.LockedUntil = now.Add(395 * day) }, false, true, "only long-term backups; others are locked for up to 90 days", nil},
		"kit here":  {func(*record) {}, true, false, "counts only once the kit is printed", nil},
		"no locks":  {func(r *record) { r.Locked = false }, false, true, "safe from fire, and not from root", nil},
		"first run": {func(r *record) { r.Complete = time.Time{} }, false, false, "not complete yet", nil},
		"plugged":   {onDisk, false, false, "only while its disk is elsewhere", nil},
		"away":      {func(r *record) { onDisk(r); r.Failure.Cause = destination.Away }, false, true, "not from root", nil},
		"vanished":  {func(r *record) { onDisk(r); r.SameDisk, r.Failure.Cause = true, destination.Away }, false, false, "cannot be relied on", nil},
		"missing":   {func(r *record) { r.Harm.Missing = 2 }, false, false, "cannot be relied on", []concern.Kind{OffsiteHarmed}},
		"unlocked":  {func(r *record) { r.Harm.Unlocked = 1 }, false, true, "not from root", []concern.Kind{OffsiteHarmed}},
		"gone":      {func(r *record) { r.Failure.Cause = destination.Gone }, false, false, "cannot be relied on", []concern.Kind{OffsiteFailing}},
		"refused":   {func(r *record) { r.Failure.Cause = destination.Refused }, false, true, "locked until", []concern.Kind{OffsiteRefused}},
		"neglected": {
			func(r *record) { r.Complete, r.LockedUntil = now.Add(-200*day), now.Add(-day) }, false, true,
			"June 2026; not locked", []concern.Kind{OffsiteLockEnds, OffsiteStale},
		},
	} {
		r := record{Settings: destination.Settings{ID: "1", Address: bucket, Locked: true, Added: now.Add(-day)}}
		r.Complete, r.LockedUntil = time.Date(2027, 1, 15, 3, 41, 0, 0, time.Local), time.Date(2027, 3, 31, 12, 0, 0, 0, time.Local)
		c.change(&r)
		got := copyOf(r, c.kitHere, now)
		if _, survives := holdings.Survivor([]holdings.Copy{got}); survives != c.survives || !strings.Contains(CopyText(got, now), c.text) {
			t.Errorf("%s: survives is %v: %s", name, survives, CopyText(got, now))
		}
		var kinds []concern.Kind
		for _, trouble := range r.Troubles(now) {
			if alarm := ofTrouble(r, trouble, now); ExitCode.Omits(alarm)+Route.Omits(alarm) == "" && alarm.Next != "" {
				kinds = append(kinds, alarm.Kind)
			}
		}
		if !slices.Equal(kinds, c.kinds) {
			t.Errorf("%s: alarms %v, not %v", name, kinds, c.kinds)
		}
	}
}
