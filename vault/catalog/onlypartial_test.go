//go:build slow

package catalog

import (
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/snapshot"
)

// A machine that was lost before its first backup was whole has only partial snapshots. They are
// told of, and not those of a backup that was finished later, or is part of another one.
func TestOnlyPartial(t *testing.T) {
	height := int64(0)
	of := func(host string, partial bool, paths ...string) Snapshot {
		height++
		s := Snapshot{Open: true}
		s.Info.Host, s.Info.Partial = host, partial
		s.Link.Entry = ledger.Entry{Lane: ledgertest.Key("a").Public(), Height: height}
		for _, p := range paths {
			s.Info.Paths = append(s.Info.Paths, []byte(p))
		}
		return s
	}
	all := []Snapshot{
		of("web", true, "/srv/shop"), of("web", false, "/srv"), of("web", true, "/srv"), of("web", true, "/srv/new"),
		of("mail", true, "/srv"), of("mail", true, "/srv"), of("db", false, "/etc"), of("db", true, "/etc", "/srv"),
	}
	// A folder that has its own job is not finished by the job that excludes it, or stays off its disk.
	all = append(all, of("nas", true, "/srv/data"), of("nas", true, "/srv/disk"), of("nas", true, "/srv/shop"))
	rest := of("nas", false, "/srv")
	rest.Info.Omitted = &snapshot.Omitted{Exclude: [][]byte{[]byte("/srv/data")}, Paths: [][]byte{[]byte("/srv/disk")}}
	all = append(all, rest)
	// A large put makes checkpoints too. It finishes these, and no backup of the same name.
	checkpoint, put := of("mail", true, "/srv"), of("mail", false, "/srv")
	checkpoint.Info.Time[0], put.Info.Time[0], put.Info.Object = 1, 1, ident.SumRaw(nil)
	got := onlyPartial(append(all, checkpoint, put))
	var heights []int64
	for _, snap := range got {
		heights = append(heights, snap.Link.Entry.Height)
	}
	if !slices.Equal(heights, []int64{4, 6, 8, 9, 10}) {
		t.Errorf("snapshots %v", heights)
	}
}
