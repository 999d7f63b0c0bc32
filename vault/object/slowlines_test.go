package object

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/pace/pacetest"
	"holdfast/p2p/shardrpc"
)

const (
	mbit     = pacetest.Mbit
	fastLink = 1000 * mbit
	dripRate = 8 << 10 // bytes a second, which the protocol's deadlines allow
)

// shopLine is a shop's line, and a link to each node of a bed.
type shopLine struct {
	fastLine
	b     *bed
	links []*pacetest.Link
}

// shop gives each node a line with its rate, and lets all share one more. Node 0 may be on this machine instead.
func (b *bed) shop(own bool, shared int64, rates ...int64) *shopLine {
	s, line := &shopLine{b: b}, &pacetest.Line{Rate: shared}
	for _, rate := range rates {
		s.links = append(s.links, &pacetest.Link{Lines: []*pacetest.Line{{Rate: rate}, line}})
	}
	if own {
		s.links[0] = &pacetest.Link{Lines: []*pacetest.Line{{Rate: fastLink}}, Near: true}
	}
	return s
}

func (s *shopLine) Sent() (n int64) {
	for _, link := range s.links {
		n += link.Lines[0].Carried.Load()
	}
	return n
}

func (s *shopLine) Received() int64 { return s.Sent() }

func (s *shopLine) IsNear(node ident.PublicKey) bool {
	for i, link := range s.links {
		if s.b.key(i) == node {
			return link.Near
		}
	}
	return false
}

func (s *shopLine) holders() func(ident.PublicKey) shardrpc.Holder {
	return wrap(s.b, func(node int, h shardrpc.Holder) shardrpc.Holder {
		return pacetest.Holder{Holder: h, Link: s.links[node]}
	})
}

func (s *shopLine) ended() (n int64) {
	for _, link := range s.links {
		n += link.Ended.Load()
	}
	return n
}

// backUp stores noise, and returns the commit and how long it took.
func (s *shopLine) backUp(size int) (Commit, time.Duration) {
	begun := time.Now()
	w := s.b.writer(func(c *WriterConfig) { c.Line, c.Patience, c.Holder = s, 0, s.holders() })
	s.b.store(w, noise(size, 1))
	return s.b.finish(w), time.Since(begun)
}

// Without spares every healthy holder gets its shards, whatever the lines, also those that the commit does not need.
func TestNoHealthyHolderIsGivenUp(t *testing.T) {
	for seed := range uint64(12) {
		bubble(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 108))
			code := []erasure.Code{{K: 1, N: 2}, {K: 1, N: 3}, {K: 2, N: 4}, {K: 2, N: 5}}[random.IntN(4)]
			rates := make([]int64, code.N)
			for i := range rates {
				rates[i] = []int64{mbit / 4, mbit, 10 * mbit, 100 * mbit}[random.IntN(4)]
			}
			uplink := []int64{mbit / 2, 2 * mbit, 100 * mbit}[random.IntN(3)]
			s := newBed(t, code, 0).shop(seed%3 > 0, uplink, rates...)
			if c, _ := s.backUp(200_000 + random.IntN(4<<20)); c.Incomplete != 0 || s.ended() != 0 {
				t.Errorf("seed %d: %d shards are missing, %d uploads were ended", seed, c.Incomplete, s.ended())
			}
		})
	}
}

// Rows that fit into the buffers show no progress, however long they are on their way.
func TestOwnNodeSetsNoPaceForUploads(t *testing.T) {
	bubble(t, func(t *testing.T) {
		s := newBed(t, erasure.Code{K: 1, N: 3}, 0).shop(true, 10<<10, fastLink, fastLink, fastLink)
		if c, took := s.backUp(120 << 10); c.Incomplete != 0 || took < defaultPatience {
			t.Errorf("%d shards are missing after %v", c.Incomplete, took)
		}
	})
}

func TestSpareTakesOverFromASlowHolder(t *testing.T) {
	for name, c := range map[string]struct {
		spare  int64
		hangs  int64
		holder int
		most   time.Duration
	}{
		"a fast spare":       {spare: fastLink, holder: 3, most: defaultPatience + time.Second},
		"a slow spare":       {spare: 2 * dripRate, holder: 3, most: 3 * time.Minute},
		"a spare that hangs": {spare: fastLink, hangs: 1, holder: 4, most: 2*defaultPatience + time.Second},
	} {
		bubble(t, func(t *testing.T) {
			b := newBed(t, erasure.Code{K: 1, N: 3}, c.holder-2)
			s := b.shop(false, fastLink, fastLink, fastLink, dripRate, c.spare, fastLink)
			s.links[3].HangsAt = c.hangs
			commit, took := s.backUp(2 << 20)
			if commit.Incomplete != 0 || commit.Segments[0].Nodes[2] != b.key(c.holder) || took > c.most {
				t.Errorf("%s: %d shards are missing after %v; holders %v", name, commit.Incomplete, took, commit.Segments[0].Nodes)
			}
		})
	}
}

func TestHolderThatHangsOnAFastLineCostsThePatience(t *testing.T) {
	for _, at := range []int64{1, 3 << 20} {
		for _, own := range []bool{false, true} {
			bubble(t, func(t *testing.T) {
				s := newBed(t, erasure.Code{K: 1, N: 3}, 0).shop(own, 10*fastLink, fastLink, fastLink, fastLink)
				s.links[2].HangsAt = at
				if c, took := s.backUp(4 << 20); c.Incomplete != len(c.Segments) || took > defaultPatience+time.Second/4 {
					t.Errorf("after %d bytes, own node %v: %d shards are missing after %v", at, own, c.Incomplete, took)
				}
			})
		}
	}
}

// A program that looks into a large file here and there is no reason to fetch whole segments from the own disk.
func TestLongRangesFromThisMachineStayRanges(t *testing.T) {
	for _, own := range []bool{false, true} {
		bubble(t, func(t *testing.T) {
			b := newBed(t, erasure.Code{K: 1, N: 2}, 0)
			w := b.writer()
			c := b.store(w, noise(24<<20, 1))
			b.finish(w)
			line, counters := b.shop(own, fastLink, fastLink, fastLink), &Counters{}
			for _, link := range line.links {
				link.Near = own
			}
			r := b.reader(func(c *ReaderConfig) { c.Line, c.Counters = line, counters })
			defer r.Close()
			wanted := int64(0)
			for row := range slices.Chunk(c.Rows, rowSize) {
				if plainLen(row) < 2*rangeCost || wanted > 11<<20 {
					continue
				}
				if _, err := load(r, Content{Rows: row}); err != nil {
					t.Fatal(err)
				}
				wanted += int64(plainLen(row))
			}
			if fetched := counters.Fetched.Load(); (fetched < 24<<20) != own {
				t.Errorf("own %v: %d bytes were fetched for %d", own, fetched, wanted)
			}
		})
	}
}
