package object

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/seal"
)

func neverExercise(n int) int { return n - 1 }

// restore stores a segment, reads it whole over the shop's line, and returns how long that took.
func (s *shopLine) restore(t *testing.T, size int) time.Duration {
	w := s.b.writer()
	s.b.store(w, noise(size, 1))
	segment := s.b.finish(w).Segments[0].CID
	want, err := s.b.reader().Whole(t.Context(), segment)
	if err != nil {
		t.Fatal(err)
	}
	r, begun := s.b.reader(func(c *ReaderConfig) { c.Hedge, c.Line, c.Holder, c.Random = 0, s, s.holders(), neverExercise }), time.Now()
	if got, err := r.Whole(t.Context(), segment); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("the segment has not come back: %v", err)
	}
	return time.Since(begun)
}

// Holders that are equally slow keep their downloads beside the shop's own node, in whole rows and in stripes.
func TestOwnNodeSetsNoPaceForReads(t *testing.T) {
	for _, size := range []int{2_000_000, 12_000_000} {
		for _, rate := range []int64{mbit / 2, 2 * mbit, 10 * mbit} {
			bubble(t, func(t *testing.T) {
				s := newBed(t, erasure.Code{K: 2, N: 5}, 0).shop(true, fastLink, slices.Repeat([]int64{rate}, 5)...)
				took := s.restore(t, size)
				oneTrial := min(3*rate, 1<<20) + 64<<10
				alone := time.Duration(size/2) * time.Second / time.Duration(rate)
				if s.Received() > seal.Padme(int64(size))+oneTrial || took > alone*11/10 {
					t.Errorf("%d bytes at %d a second: %d came in %v", size, rate, s.Received(), took)
				}
			})
		}
	}
}

// The shop's own node holds the last row, which is parity.
func TestRowsOfTheOwnMachineCrossNoLine(t *testing.T) {
	for _, code := range []erasure.Code{{K: 1, N: 3}, {K: 2, N: 4}} {
		for _, size := range []int{600_000, 6_000_000} {
			bubble(t, func(t *testing.T) {
				s := newBed(t, code, 0).shop(true, fastLink, slices.Repeat([]int64{10 * mbit}, code.N)...)
				slices.Reverse(s.links)
				s.restore(t, size)
				far := s.Received() - s.links[code.N-1].Lines[0].Carried.Load()
				if most := int64((code.K - 1) * (size/code.K + 64<<10)); far > most {
					t.Errorf("%v, %d bytes: %d came from other machines", code, size, far)
				}
			})
		}
	}
}

// cutLine is a shop's line that comes back only after an hour.
type cutLine struct{ *shopLine }

func (cutLine) Silent() time.Duration        { return time.Hour }
func (cutLine) InReach(context.Context) bool { return false }

func (cutLine) Await(ctx context.Context) error {
	select {
	case <-ctx.Done():
	case <-time.After(time.Hour):
	}
	return errors.New("the line is away")
}

// The reader has found the line fast, so it asks another machine for the data row, and not its own node for parity.
func TestAReadThatThisMachineCanServeWaitsForNoLine(t *testing.T) {
	bubble(t, func(t *testing.T) {
		s := newBed(t, erasure.Code{K: 1, N: 3}, 0).shop(true, fastLink, fastLink, fastLink, fastLink)
		slices.Reverse(s.links)
		w := s.b.writer()
		s.b.store(w, noise(600_000, 1))
		segment := s.b.finish(w).Segments[0].CID
		s.links[0].HangsAt, s.links[1].HangsAt = 1, 1
		r, begun := s.b.reader(func(c *ReaderConfig) { c.Hedge, c.Line, c.Holder, c.Random = 0, cutLine{s}, s.holders(), neverExercise }), time.Now()
		r.stripes.fast.Store(true)
		if _, err := r.Whole(t.Context(), segment); err != nil || time.Since(begun) > time.Minute {
			t.Errorf("after %v: %v", time.Since(begun), err)
		}
	})
}

// The fast holders alone need three seconds. A slow one costs at most the stripe that shows its speed.
func TestStripesComeFromTheFastHolders(t *testing.T) {
	bubble(t, func(t *testing.T) {
		const size = 16_000_000
		s := newBed(t, erasure.Code{K: 2, N: 5}, 0).shop(false, fastLink, mbit, 2*mbit, 20*mbit, mbit, 20*mbit)
		if took, oneStripe := s.restore(t, size), stripeWidth*time.Second/mbit; took > oneStripe+time.Second {
			t.Errorf("the read took %v, and the slowest holder needs %v for a stripe", took, oneStripe)
		}
	})
}

// Whichever holders drip or hang, a read succeeds long before they would have sent their rows, and blames none.
func TestReadReplacesSeededLiars(t *testing.T) {
	for seed := range uint64(16) {
		bubble(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 108))
			b := newBed(t, erasure.Code{K: 4, N: 8}, 0)
			s := b.shop(false, fastLink, slices.Repeat([]int64{100 * mbit}, 8)...)
			s.links[random.IntN(8)].Lines[0].Rate = dripRate
			for range 2 {
				s.links[random.IntN(8)].HangsAt = 1 + random.Int64N(400_000)
			}
			if took := s.restore(t, []int{4_000_000, 6_000_000}[seed%2]); took > 15*time.Second || len(b.faults) > 0 {
				t.Errorf("seed %d: the read took %v, with the faults %v", seed, took, b.faults)
			}
		})
	}
}

// The slow holder has the first data row. Its link trickles all the time, so the line never looks idle.
func TestEveryKindOfReadLeavesASlowHolder(t *testing.T) {
	for _, size := range []int{1_800_000, 6_000_000} {
		for kind, read := range map[string]func(*testing.T, *Reader, ident.CID) error{
			"whole": func(t *testing.T, r *Reader, segment ident.CID) error {
				_, err := r.Whole(t.Context(), segment)
				return err
			},
			"ranges": func(t *testing.T, r *Reader, segment ident.CID) error {
				return errors.Join(fan.Map([]int{0, 1}, fan.All, func(row int) error {
					return r.ReadRow(t.Context(), segment, row, 0, make([]byte, size/2))
				})...)
			},
		} {
			bubble(t, func(t *testing.T) {
				s := newBed(t, erasure.Code{K: 2, N: 5}, 0).shop(false, fastLink, mbit/2, 50*mbit, 50*mbit, 50*mbit, 50*mbit)
				w := s.b.writer()
				s.b.store(w, noise(size, 1))
				segment := s.b.finish(w).Segments[0].CID
				r, begun := s.b.reader(func(c *ReaderConfig) { c.Hedge, c.Line, c.Holder, c.Random = 0, s, s.holders(), neverExercise }), time.Now()
				if err := read(t, r, segment); err != nil || time.Since(begun) > 2*time.Second {
					t.Errorf("%s of %d bytes: %v after %v", kind, size, err, time.Since(begun))
				}
			})
		}
	}
}

func TestNoHolderIsOutpacedWhereTheOwnLineIsTheLimit(t *testing.T) {
	for _, size := range []int{1_800_000, 12_000_000} {
		bubble(t, func(t *testing.T) {
			s := newBed(t, erasure.Code{K: 2, N: 5}, 0).shop(false, 2*mbit, 20*mbit, 20*mbit, fastLink, fastLink, fastLink)
			s.restore(t, size)
			if s.ended() > 0 {
				t.Errorf("%d bytes: %d downloads were ended, and %d bytes came", size, s.ended(), s.Received())
			}
		})
	}
}
