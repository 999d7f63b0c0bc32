package object

import "holdfast/internal/system/memory"

// This file holds the rule of how the buffers of writers and readers follow the memory budget.

// writerSizes counts a Writer's buffers.
type writerSizes struct {
	inFlight int // segments on their way, each with its parity
	filling  int // further segments; without one, reading waits until a segment is placed
	cutters  int
	chunks   int
	scratch  int
}

func sizesOfWriter() writerSizes {
	cores := memory.Cores()
	return writerSizes{
		inFlight: memory.Pick(1, 1, defaultInFlight),
		filling:  memory.Pick(0, 1, 1),
		cutters:  memory.Pick(1, 2, maxCutters),
		chunks:   cores + memory.Pick(0, 2, 4),
		scratch:  cores + memory.Pick(0, 0, 2),
	}
}

// giveBack returns a placed segment's buffer. The heap grows with the number of files, and gets the room of the filling
// segment once it needs that.
func (w *Writer) giveBack(s *segment) {
	isFullSize := s.from == w.sealed
	if isFullSize && memory.HeapExceeds(memory.Pick[int64](48<<20, 48<<20, 384<<20)) && w.filling.CompareAndSwap(1, 0) {
		s.from.retire(s.memory)
		return
	}
	s.from.put(s.memory)
}

// readerSizes has the room of a Reader's caches.
type readerSizes struct {
	segments int // full ones
	short    int64
	chunks   int
}

func sizesOfReader(isNearby bool) readerSizes {
	most := defaultCache
	if isNearby {
		most = 2 // one is read, and one is fetched
	}
	return readerSizes{
		segments: memory.Pick(1, 2, most),
		short:    memory.Pick[int64](4<<20, 8<<20, shortRoom),
		chunks:   max(memory.Pick(4, 6, plainBuffers), memory.Pick(1, 1, 2)*memory.Cores()),
	}
}
