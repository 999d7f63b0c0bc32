package loss

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"
)

// The limits of the rule.
const (
	// MostKept is how many snapshots, and how many states of the buckets, a vault keeps for open losses.
	MostKept = 5
	// Window is how far back the states reach with which a bucket is compared.
	Window = 24 * time.Hour
	// Settled is the age below which deleting an object is the routine of rotations and prunes.
	Settled = 35 * 24 * time.Hour

	// Refill is how long a bucket of few objects may take to get its size back, as when a dump is deleted before the next is uploaded.
	Refill = 3 * time.Minute

	leastGone  = 10      // items
	leastBytes = 4 << 10 // before a shrinkage
	shrinkage  = 5       // a factor

	probeTime  = 3 * time.Second
	batchTime  = 12 * time.Hour
	leastWiped = 3 // objects
	wipedSpan  = 36 * time.Hour
	// runPause is how long nothing must go for the next loss to be another one. It is longer than any pause between two looks.
	runPause = 10 * time.Minute
)

// Tally counts what a path, a bucket or the list of pins holds.
type Tally struct {
	Items int64 `cbor:"items"`
	Bytes int64 `cbor:"bytes"`
}

// Change compares two states.
type Change struct {
	Before Tally `cbor:"before"`
	After  Tally `cbor:"after"`
	// Gone counts the items whose content is no longer there under any name. Above SampleSize items it is an estimate.
	Gone int64 `cbor:"gone"`
}

// Kind is why a change is a sudden loss.
type Kind int

// The kinds. Of several the first counts.
const (
	Emptied Kind = iota + 1
	Shrunk
	Replaced // or deleted
)

// Kind describes a change that is a sudden loss.
func (c Change) Kind() Kind {
	switch {
	case c.Before.Items > 0 && c.After.Items == 0:
		return Emptied
	case c.Before.Bytes >= leastBytes && c.After.Bytes < c.Before.Bytes/shrinkage:
		return Shrunk
	}
	return Replaced
}

// sudden judges a change of a state in which so many items had content.
//
// SPEC: A loss is sudden if nothing is left, if less than a fifth of the size is left, or if more than half of the files,
// objects or pins are gone or have other content.
func (c Change) sudden(filled, usual int64) bool {
	return c.Kind() != Replaced || c.Gone >= leastGone && c.Gone > filled/2 && c.Gone > 2*usual
}

// ChooseKept says which losses keep their state. It gets the sizes before, oldest loss first.
// A thief's small decoys displace none that matters.
//
// SPEC: Only the oldest open loss of a bucket or source keeps a state, and a vault keeps at most five snapshots and five
// states of its buckets: the oldest, and the four largest.
func ChooseKept(sizes []int64) []bool {
	kept, order := make([]bool, len(sizes)), make([]int, len(sizes))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order[min(1, len(order)):], func(a, b int) int { return cmp.Compare(sizes[b], sizes[a]) })
	for _, i := range order[:min(len(order), MostKept)] {
		kept[i] = true
	}
	return kept
}

// isLog reports whether a name is that of a database's write-ahead log, as Litestream stores it. A newer copy of the
// database makes all of these obsolete at once. Level 9 of the LTX files has those copies.
func isLog(name string) bool {
	dir, file := path.Split(name)
	folder := path.Base(dir)
	if strings.HasSuffix(file, ".ltx") {
		return strings.TrimLeft(folder, "0") != "9"
	}
	return folder == "wal" || strings.HasSuffix(file, ".wal.lz4")
}
