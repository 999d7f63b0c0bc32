package snapshot

import (
	"errors"
	"testing"

	"holdfast/internal/wire"
)

func carriedSnapshot() Snapshot {
	s := SampleSnapshot()
	s.V, s.Carried = 2, &Carried{Why: Imported, From: "abcd", Time: Time{1e9}}
	return s
}

func TestOnlyCarriedSnapshotsHaveVersionTwo(t *testing.T) {
	s := carriedSnapshot()
	if got, err := ParseSnapshot(wire.MustEncode(s)); err != nil || *got.Carried != *s.Carried {
		t.Fatal(got.Carried, err)
	}
	old, bare := s, s
	old.V, bare.Carried = 1, nil
	for _, s := range []Snapshot{old, bare} {
		if _, err := ParseSnapshot(wire.MustEncode(s)); !errors.Is(err, wire.ErrVersion) {
			t.Errorf("version %d with %v: %v", s.V, s.Carried, err)
		}
	}
}

func TestOmitMoreReachesGivenPaths(t *testing.T) {
	s := Snapshot{Paths: [][]byte{[]byte("/home/anna/docs"), []byte("/srv")}, Omitted: &Omitted{}}
	record, omit := s.OmitMore()
	omit("/home/anna")
	if s.Omitted = record; s.Scope().Covers("/home/anna/docs/a") || !s.Scope().Covers("/srv/a") {
		t.Errorf("%q", record.Paths)
	}
}
