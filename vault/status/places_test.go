//go:build slow

package status

import (
	"cmp"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"os"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/placement/holdings"
	"holdfast/store/seats"
)

// household puts the four shards of one segment on seats of the given disks. Disk 0 is another operator's machine.
func household(disks [4]int, dead int) *Places {
	m := custody.New()
	var st Status
	for i, disk := range disks {
		key := ledgertest.Key(fmt.Sprint(i)).Public()
		m.Holder(custody.Holder{Node: key, Operator: key})
		st.Holders = append(st.Holders, HolderStatus{Node: key, Operator: key})
		st.store.add(key, fmt.Sprint("seat-", i+1), fmt.Sprint("own-00000000/disk-", disk))
	}
	m.Add(custody.Segment{CID: ident.SumDagCBOR(nil), Code: erasure.Code{K: 2, N: 4}, RowSize: 1, Held: []int{0, 1, 2, 3}})
	st.held = st.newHoldings(m)
	if dead >= 0 {
		st.held.NoteHolder(dead, holdings.Unknown)
	}
	st.Withstands = m.Withstands(st.held.Missing(holdings.Unknown))
	return st.weighPlaces()
}

func TestCoverOfEachShape(t *testing.T) {
	for disks, want := range map[[4]int]Cover{
		{1, 1, 1, 1}: CoverNoDisk, {1, 2, 1, 2}: CoverEitherDisk, {1, 2, 3, 1}: CoverAnyDisk, {1, 2, 3, 4}: CoverTwoDisks,
		{1, 1, 1, 0}: CoverNoDisk, {1, 2, 1, 0}: CoverAnyDisk, {1, 1, 0, 0}: CoverMachines, {1, 0, 0, 0}: CoverMachines,
	} {
		if got := household(disks, -1).Cover; got != want {
			t.Errorf("disks %v: %s, not %s", disks, got, want)
		}
	}
	if p := household([4]int{}, -1); p != nil {
		t.Errorf("a vault without a store has %+v", p)
	}
}

func TestPlacesAgreeWithTryingEveryLoss(t *testing.T) {
	r := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for range 500 {
		disks, dead := [4]int{1, r.IntN(3), r.IntN(4), r.IntN(5)}, r.IntN(5)-1
		mayFail := func(highestDisk int) int {
			least := 2
			for lost := range uint(1 << 9) {
				left := 0
				for i, disk := range disks {
					if place := cmp.Or(min(disk, highestDisk), 5+i); i != dead && lost>>place&1 == 0 {
						left++
					}
				}
				if left < 2 {
					least = min(least, bits.OnesCount(lost)-1)
				}
			}
			return least
		}
		if p := household(disks, dead); p.DisksMayFail != mayFail(4) || p.MachinesMayFail != mayFail(1) {
			t.Fatalf("disks %v without seat %d: %+v, not %d disks and %d machines", disks, dead, p, mayFail(4), mayFail(1))
		}
	}
}

func TestFoldersCopiedOntoOneDiskCountOnce(t *testing.T) {
	var s ownStore
	for i := range 2 {
		f := seats.Folder{ID: fmt.Sprint(i), Path: t.TempDir(), Disk: i + 1}
		if err := os.Mkdir(f.Dir(), 0o700); err != nil {
			t.Fatal(err)
		}
		s.layout.Folders = append(s.layout.Folders, f)
		s.layout.Seats[i] = seats.Seat{Number: i + 1, Folder: f.ID}
	}
	s.layout, _ = s.layout.AsMounted()
	s.add(ledgertest.Key("a").Public(), "seat-1", "own-00000000/disk-1")
	s.add(ledgertest.Key("b").Public(), "seat-2", "own-00000000/disk-2")
	if len(s.disks) != 1 || len(s.disks[0].Folders) != 2 {
		t.Errorf("%+v", s.disks)
	}
}
