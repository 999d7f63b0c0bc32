package offsite

import (
	"cmp"
	"context"
	"hash/crc32"
	"iter"
	"slices"
	"time"

	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/verify"
)

// This file holds the rule of when each file of a copy is read. The hash of its name gives it a fixed moment in a
// period that repeats. So one time says how far the reading has come, however the files change.
//
// SPEC: Each file has its turn once in 28 days.

const (
	rotationPeriod = 28 * destination.Day
	// runTurn is how long a run reads in a folder. The next backup's run waits for it.
	runTurn = 5 * time.Minute
)

// Rotation reads the files whose turn has come. It takes a day's files at once, so that a disk can sleep in between.
type Rotation struct {
	Files iter.Seq2[remote.Version, error] // is walked once for each day
	Read  func(remote.Version) error
	Now   func() time.Time
	Limit time.Duration // of one call of Advance
}

// Advance goes on from a time before which all turns were taken. It returns the new such time, also with an error.
func (r Rotation) Advance(readTo time.Time) (time.Time, error) {
	began := r.Now().Round(0)
	if readTo.IsZero() {
		return began, nil
	}
	// Whole periods are passed over after a long pause, or after a clock that was ahead. No file loses its place by that.
	if lag := began.Sub(readTo); lag >= 2*rotationPeriod || lag < -destination.Day {
		readTo = began.Add(-rotationPeriod - lag%rotationPeriod)
	}
	for ; began.Sub(readTo) >= destination.Day; readTo = readTo.Add(destination.Day) {
		due, err := r.dueOn(readTo)
		if err != nil {
			return readTo, err
		}
		for _, v := range due {
			turn := readTo.Add(untilTurn(v.Name, readTo))
			if r.Now().Sub(began) > r.Limit && v.Name != due[0].Name {
				return turn, nil
			}
			if err := r.Read(v); err != nil {
				return turn, err
			}
		}
	}
	return readTo, nil
}

// dueOn returns the files whose turn is in the day after a time, in their order.
func (r Rotation) dueOn(from time.Time) (due []remote.Version, _ error) {
	for v, err := range r.Files {
		if err != nil {
			return nil, err
		}
		if untilTurn(v.Name, from) < destination.Day {
			due = append(due, v)
		}
	}
	slices.SortFunc(due, func(a, b remote.Version) int { return cmp.Compare(untilTurn(a.Name, from), untilTurn(b.Name, from)) })
	return due, nil
}

func untilTurn(name string, from time.Time) time.Duration {
	moment := time.Duration(crc32.ChecksumIEEE([]byte(name))) * (rotationPeriod >> 32)
	return (moment + rotationPeriod - from.Sub(from.Truncate(rotationPeriod))) % rotationPeriod
}

// readTurn advances the rotation of a folder.
func (m *mirror) readTurn(ctx context.Context, _ verification) (err error) {
	if !m.record.Address.IsFolder() {
		return nil
	}
	if m.hasReadAll {
		m.inv.ReadTo = m.now()
	}
	rotation := Rotation{Files: m.presentNames, Now: m.now, Limit: runTurn, Read: func(v remote.Version) error {
		_, o, _ := layout.Parse(v.Name)
		m.tally.OnlySampled = true
		return m.sampleOne(ctx, probe{o, verify.All})
	}}
	m.inv.ReadTo, err = rotation.Advance(m.inv.ReadTo)
	return err
}

func (m *mirror) presentNames(yield func(remote.Version, error) bool) {
	for o := range m.present {
		if !yield(remote.Version{Name: m.name(o)}, nil) {
			return
		}
	}
}

// IsIntact reads a whole version, and verifies it without the ledger. Only a shard and a parity file allow that, so any
// other passes. An error says nothing of the version.
func IsIntact(ctx context.Context, s remote.Store, v remote.Version) (bool, error) {
	switch vault, o, _ := layout.Parse(v.Name); {
	case o.IsParity():
		return isIntactParity(ctx, s, v)
	case o.Kind == layout.Shard:
		return isIntactShard(ctx, s, o.Key(vault), v, verify.All)
	}
	return true, nil
}
