package pieces

// This file holds the rule of how large pieces are, and when they do not pay.

const (
	leastSize   = 4 << 10
	largestSize = 64 << 10

	// usualPieces is how many pieces the databases of a source may have.
	usualPieces = 1 << 16
	// mostPieces ends the splitting within a backup whose databases have grown far beyond the note's size.
	mostPieces = usualPieces * 3 / 2

	// busyBackups outlasts a long weekend, on which only a small database may be read that is always mostly new.
	busyBackups  = 4
	pauseBackups = 30
)

// totals are the plaintext bytes of the databases that a backup has read.
type totals struct {
	all   int64
	fresh int64 // in pieces that were not stored before
}

// sizeFor returns the size of pieces for so many bytes, or 0 if they are too many.
//
// SPEC: The size doubles until the source's databases have at most 65,536 pieces, and above 4 GiB nothing is split.
func sizeFor(bytes int64) int {
	for size := leastSize; size <= largestSize; size *= 2 {
		if bytes <= int64(size)*usualPieces {
			return size
		}
	}
	return 0
}

// after returns the limits for the next backup. Another size makes every piece new, so the size shrinks only in a pause.
//
// SPEC: If more than half of the bytes were new in four backups in a row, the next 30 split nothing.
func (n Note) after(read totals) Note {
	next := Note{Size: sizeFor(read.all), Pause: max(0, n.Pause-1)}
	if read.fresh > read.all/2 {
		next.Busy = n.Busy + 1
	}
	if next.Busy >= busyBackups {
		next.Busy, next.Pause = 0, pauseBackups
	}
	if next.Size > 0 && next.Pause == 0 {
		next.Size = max(next.Size, n.Size)
	}
	return next
}
