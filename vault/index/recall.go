package index

import (
	"sync/atomic"

	budget "holdfast/internal/system/memory"
	"holdfast/seal"
)

// This file serves a run of commits that looks up very many chunks, and cannot say how many beforehand. The index is
// swept when the look-ups since the last sweep have taken as long as a sweep does.

// recalled is the state of RecallOwn.
type recalled struct {
	swept     atomic.Pointer[OwnChunks] // nil before the first sweep
	lookUps   atomic.Int64              // that were left to the index since
	additions atomic.Int64              // commits that the index has begun to take in
}

// weighEvery is after how many look-ups a sweep is considered.
const weighEvery = 1 << 10

// RecallOwn is Own for a data chunk of this device's lane, answered from memory. If isKnown is false, the caller asks Own.
// A place is one that Own has given, and is still reusable; it may not be the newest, and lacks its Row. The zero Place
// says that the chunk had none at the sweep, and that no commit has come since.
func (x *Index) RecallOwn(id seal.ChunkID) (place Place, isKnown bool) {
	r := &x.recalled
	swept := r.swept.Load()
	isCurrent := swept != nil && swept.additions == r.additions.Load()
	if swept != nil {
		p := swept.kept(&id)
		if p != nil && x.reusable(candidate{Place: *p, entry: p.Entry}) {
			return *p, true
		}
		if p == nil && isCurrent && swept.isWhole {
			return Place{}, true
		}
	}
	if lookUps := r.lookUps.Add(1); lookUps%weighEvery == 0 && !isCurrent {
		next := x.ownChunks(x.lane, lookUps, budget.Pick(1<<16, 1<<18, 1<<21))
		if len(next.starts) > 0 { // else a sweep was not worth it yet
			r.swept.Store(next)
			r.lookUps.Store(0)
		}
	}
	return Place{}, false
}
