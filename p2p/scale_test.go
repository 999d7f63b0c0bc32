package p2p

import (
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	ds "github.com/ipfs/go-datastore"
	"github.com/libp2p/go-libp2p/core/peer"

	"holdfast/internal/ident"
)

// bucketSize and closeEnough are kad-dht's: how many nodes keep a record, and how many of the
// nearest have to have answered before the others of them are asked.
const (
	bucketSize  = 20
	closeEnough = 3
	atOnce      = 10
)

// crowdOf is a network for arithmetic: the places of its nodes in the DHT, sorted.
type crowdOf []uint64

func newCrowd(size int, random *rand.Rand) crowdOf {
	c := make(crowdOf, size)
	for i := range c {
		c[i] = random.Uint64()
	}
	slices.Sort(c)
	return c
}

// sharing returns the nodes whose places begin with the same bits as one.
func (c crowdOf) sharing(place uint64, bits int) crowdOf {
	if bits <= 0 {
		return c
	}
	low := place &^ (1<<(64-bits) - 1)
	from, _ := slices.BinarySearch(c, low)
	to := len(c)
	if high := low + 1<<(64-bits); high != 0 {
		to, _ = slices.BinarySearch(c, high)
	}
	return c[from:to]
}

// closest returns the nodes that keep a record, the closest first.
func (c crowdOf) closest(place uint64) crowdOf {
	depth := max(0, bits.Len(uint(len(c)/bucketSize))-1)
	near := c.sharing(place, depth)
	for ; len(near) < bucketSize && depth > 0; near = c.sharing(place, depth) {
		depth--
	}
	near = slices.Clone(near)
	byDistance(near, place)
	return near[:min(len(near), bucketSize)]
}

func byDistance(nodes []uint64, place uint64) {
	slices.SortFunc(nodes, func(a, b uint64) int { return cmp.Compare(a^place, b^place) })
}

// answer is whom a node names to somebody who looks for a place: the closest that it knows. Of
// those that share one bit more with the place than it does it knows a bucket full.
func (c crowdOf) answer(node, place uint64, random *rand.Rand) []uint64 {
	out := slices.Clone(c.sharing(place, bits.LeadingZeros64(node^place)+1))
	if len(out) < bucketSize {
		return c.closest(place) // it is near enough to know all of them
	}
	random.Shuffle(len(out), func(i, j int) { out[i], out[j] = out[j], out[i] })
	return out[:bucketSize]
}

// asked counts the nodes that somebody asks who knows a few of them and looks for a place, as
// kad-dht does: the nearest ten at a time, until the nearest three have answered; then the
// others of the nearest twenty.
func (c crowdOf) asked(from []uint64, place uint64, random *rand.Rand) int {
	heard, done := slices.Clone(from), map[uint64]bool{}
	for {
		byDistance(heard, place)
		heard = slices.Compact(heard)
		nearest := heard[:min(len(heard), closeEnough)]
		if !slices.ContainsFunc(nearest, func(n uint64) bool { return !done[n] }) {
			break
		}
		asking := 0
		for _, n := range slices.Clone(heard) {
			if !done[n] && asking < atOnce {
				asking++
				done[n] = true
				heard = append(heard, c.answer(n, place, random)...)
			}
		}
	}
	for _, n := range heard[:min(len(heard), bucketSize)] {
		done[n] = true
	}
	return len(done)
}

// scale is what a network of some size costs each node and each merchant.
type scale struct {
	records float64 // that the node with the most keeps
	common  int     // announcements under the key that all nodes share
	lookup  float64 // nodes that are asked for one operator
}

// measure draws a network whose operators have ten nodes each.
func measure(size int, seed uint64) scale {
	random := rand.New(rand.NewPCG(seed, uint64(size)))
	c := newCrowd(size, random)
	kept := make(map[uint64]int, size)
	keep := func(place uint64) {
		for _, n := range c.closest(place) {
			kept[n]++
		}
	}
	operators := make([]uint64, max(1, size/10))
	for i := range operators {
		operators[i] = random.Uint64()
	}
	var out scale
	everybody, today := random.Uint64(), time.Unix(1_800_000_000, 0)
	for i := range size {
		keep(random.Uint64())             // its record
		keep(operators[i%len(operators)]) // under its operator's key
		if isCommon(ident.PublicKey{byte(i), byte(i >> 8), byte(i >> 16), 1}, float64(size), today) {
			out.common++
			keep(everybody)
		}
	}
	for _, n := range kept {
		out.records = max(out.records, float64(n))
	}
	const lookups = 50
	for range lookups {
		var known []uint64
		for range 8 {
			known = append(known, c[random.IntN(size)])
		}
		out.lookup += float64(c.asked(known, random.Uint64(), random)) / lookups
	}
	return out
}

// What nodes keep for others, what they answer, and how many a merchant asks for an operator
// stays the same while the network grows.
func TestDirectoryScales(t *testing.T) {
	small, large := measure(1_000, 1), measure(10_000, 1)
	t.Logf("1,000 nodes: %+v; 10,000: %+v", small, large)
	if large.common > 3*commonNodes/2 || large.records > maxStored/10 {
		t.Errorf("a node keeps %.0f records, %d of them under one key", large.records, large.common)
	}
	if large.lookup > small.lookup+20 {
		t.Errorf("%.0f nodes are asked for an operator in a network of 10,000, %.0f in one of 1,000", large.lookup, small.lookup)
	}
}

func BenchmarkDirectory(b *testing.B) {
	for _, size := range []int{50, 1_000, 10_000, 100_000} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			var s scale
			for b.Loop() {
				s = measure(size, 1)
			}
			b.ReportMetric(s.records, "records/node")
			b.ReportMetric(float64(s.common), "common")
			b.ReportMetric(s.lookup, "asked/operator")
		})
	}
}

// The size of a network is estimated well enough by the nodes that are nearest, and each node
// announces itself to everybody on some days.
func TestNetworkSize(t *testing.T) {
	peers := make([]peer.ID, 50_000)
	for i := range peers {
		peers[i] = peer.ID(fmt.Sprint("peer ", i))
	}
	for _, size := range []int{1, 10, 19, 20, 21, 300, 50_000} {
		var estimates []float64
		for i := range 15 {
			place := placeOf(peer.ID(fmt.Sprint("observer ", i)))
			distance := func(p peer.ID) float64 {
				d := placeOf(p)
				for i := range d {
					d[i] ^= place[i]
				}
				return unit(d)
			}
			near := slices.Clone(peers[:size])
			if size > 1000 { // those that are too far away need no sorting
				near = slices.DeleteFunc(near, func(p peer.ID) bool { return distance(p) > 0.002 })
			}
			slices.SortFunc(near, func(a, b peer.ID) int { return cmp.Compare(distance(a), distance(b)) })
			estimates = append(estimates, crowd(place, near[:min(len(near), bucketSize)], bucketSize))
		}
		slices.Sort(estimates)
		if middle := estimates[len(estimates)/2]; middle < float64(size)*0.7 || middle > float64(size)*1.4+1 {
			t.Errorf("%d nodes are taken for %.0f", size, middle)
		}
	}
	days := 0
	for day := range 1000 {
		if isCommon(ident.PublicKey{5}, 10*commonNodes, time.Unix(int64(day)*24*60*60, 0)) {
			days++
		}
	}
	if days < 60 || days > 140 {
		t.Errorf("in a network ten times as large a node announces itself on %d of 1,000 days", days)
	}
}

// Nodes that have no room for their part of all records keep fewer copies of each, and not
// fewer records: those that are farthest from a node go, and nearer ones have them.
func TestFullShelvesShareTheRecords(t *testing.T) {
	const nodes, room, records = 50, 60, 600 // with 20 copies of each there would be 12,000
	type neighbour struct {
		place [sha256.Size]byte
		*shelf
	}
	var all []neighbour
	for i := range nodes {
		place := placeOf(peer.ID(fmt.Sprint("node ", i)))
		all = append(all, neighbour{place, newShelf(room, room*1000, place, func(ds.Key) payer { return payer{} })})
	}
	copies := make(map[ds.Key]int)
	for i := range records {
		name := fmt.Appendf(nil, "record %d", i)
		at := sha256.Sum256(name)
		slices.SortFunc(all, func(a, b neighbour) int {
			for i := range at {
				if c := cmp.Compare(a.place[i]^at[i], b.place[i]^at[i]); c != 0 {
					return c
				}
			}
			return 0
		})
		key := ds.NewKey(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(name))
		copies[key] = 0
		for _, n := range all[:bucketSize] {
			if err := n.Put(t.Context(), key, nil); err != nil && !errors.Is(err, errShelfFull) {
				t.Fatal(err)
			}
		}
	}
	for _, n := range all {
		for key := range n.of {
			copies[key]++
		}
	}
	lost := 0
	for _, n := range copies {
		if n == 0 {
			lost++
		}
	}
	if lost > records/200 {
		t.Errorf("of %d records %d are nowhere, though there is room for %d copies", records, lost, nodes*room)
	}
}
