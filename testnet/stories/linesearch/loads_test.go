//go:build slow

package linesearch

import (
	"maps"
	"math"
	"slices"
	"time"

	"holdfast/erasure"
)

// This file holds what the lines allow. It counts only bytes that no program could avoid.

// withHeaders is what a byte of a full packet costs a line.
const withHeaders = 1500.0 / 1448

// holdings are the bytes of shards on each shop's node.
type holdings map[*shop]int64

// held returns the holdings of some owners' vaults.
func (w *world) held(owners ...*shop) holdings {
	h := holdings{}
	for _, s := range w.nodes() {
		h[s], _ = w.heldBy(s, owners...)
	}
	return h
}

func (w *world) heldBy(s *shop, owners ...*shop) (bytes, shards int64) {
	for _, v := range s.NodeStatus().Vaults {
		if slices.ContainsFunc(owners, func(o *shop) bool { return w.vaults[o] == v.Vault }) {
			bytes, shards = bytes+v.Bytes, shards+v.Shards
		}
	}
	return bytes, shards
}

func (h holdings) since(before holdings) holdings {
	added := holdings{}
	for s, bytes := range h {
		added[s] = max(bytes-before[s], 0)
	}
	return added
}

func (h holdings) sum() (all int64) {
	for _, bytes := range h {
		all += bytes
	}
	return all
}

// code is that of the vaults that the first shops create.
func (w *world) code() erasure.Code {
	code, err := erasure.ForOperators(w.shops)
	w.Must(err)
	return code
}

// load is what an operation must move over each line.
type load struct{ up, down holdings }

func newLoad() load { return load{holdings{}, holdings{}} }

func (l load) send(from, to *shop, bytes int64) {
	if from != to {
		l.up[from] += bytes
		l.down[to] += bytes
	}
}

// store adds the shards that a writer gives to their holders.
func (l load) store(writer *shop, added holdings) {
	for s, bytes := range added {
		l.send(writer, s, bytes)
	}
}

// gather adds a read of so many bytes from the best sources: first the reader's own node, and then the others by their
// uplinks.
func (l load) gather(reader *shop, from holdings, bytes int64) {
	others := maps.Clone(from)
	delete(others, reader)
	for s, part := range byUplinks(others, bytes-from[reader]) {
		l.send(s, reader, part)
	}
}

// byUplinks divides bytes among sources so that the last one finishes as early as possible. None gives more than it has.
func byUplinks(sources holdings, bytes int64) holdings {
	var rates float64
	for s := range sources {
		rates += float64(s.Line.Up)
	}
	runsOut := func(s *shop) time.Duration { return timeFor(sources[s], s.Line.Up) }
	parts := holdings{}
	for _, s := range slices.SortedFunc(maps.Keys(sources), func(a, b *shop) int { return int(runsOut(a) - runsOut(b)) }) {
		parts[s] = min(sources[s], int64(float64(max(bytes, 0))*float64(s.Line.Up)/rates))
		bytes, rates = bytes-parts[s], rates-float64(s.Line.Up)
	}
	return parts
}

// least returns the time that the narrowest line needs for its part. It is at least a second, since a shop's own node may have all.
func (l load) least() time.Duration {
	longest := time.Second
	for s, bytes := range l.up {
		longest = max(longest, timeFor(bytes, s.Line.Up))
	}
	for s, bytes := range l.down {
		longest = max(longest, timeFor(bytes, s.Line.Down))
	}
	return longest
}

// overSlowestLine returns the time that all of a load would take over the slowest uplink.
func (w *world) overSlowestLine(l load) time.Duration {
	slowest := int64(math.MaxInt64)
	for _, s := range w.Shops {
		slowest = min(slowest, s.Line.Up)
	}
	return timeFor(l.up.sum(), slowest)
}

func timeFor(bytes, rate int64) time.Duration {
	return time.Duration(float64(bytes) * withHeaders / float64(rate) * float64(time.Second))
}

// sent returns what all machines have sent so far.
func (w *world) sent() (all int64) {
	for _, s := range w.Shops {
		all += s.Machine.Traffic().Up
	}
	return all
}
