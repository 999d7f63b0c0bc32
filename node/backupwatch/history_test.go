package backupwatch

import (
	"errors"
	"testing"
	"time"

	"holdfast/ledger/member"
)

// laneOf has so many backups, and counts how many are read. Age says how old each is, by its place from the head.
func laneOf(count int, read *int, age func(i int) time.Duration) func(func(member.Backup, error) bool) {
	return func(yield func(member.Backup, error) bool) {
		for i := range count {
			*read++
			if !yield(member.Backup{Time: monday.Add(-age(i))}, nil) {
				return
			}
		}
	}
}

func TestALongLaneIsReadInPart(t *testing.T) {
	for every, want := range map[time.Duration]int{time.Minute: mostRead, day: 23, 30 * day: 16} {
		read := 0
		_, err := readLane(laneOf(1e6, &read, func(i int) time.Duration { return time.Duration(i) * every }), mostRead)
		if err != nil || read != want {
			t.Errorf("with a backup every %v, %d are read, not %d: %v", every, read, want, err)
		}
	}
}

func TestABackupFromTheFutureHidesNoSilence(t *testing.T) {
	ages, read := []time.Duration{0, -365 * day, 2 * day}, 0
	h, err := readLane(laneOf(len(ages), &read, func(i int) time.Duration { return ages[i] }), mostRead)
	if err != nil || !h.Newest.Time.Equal(monday) {
		t.Errorf("the newest is of %v: %v", h.Newest.Time, err)
	}
}

func TestAnUndatedBackupIsNotPassedOver(t *testing.T) {
	_, err := readLane(func(yield func(member.Backup, error) bool) { yield(member.Backup{}, nil) }, mostRead)
	if !errors.Is(err, errUndated) {
		t.Error(err)
	}
}
