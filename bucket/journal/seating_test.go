package journal

import (
	"math/bits"
	"math/rand/v2"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
)

func TestRemainingAgreesWithTryingEveryChoice(t *testing.T) {
	const operators = 5
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for range 500 {
		s, has, added, lost := Seating{Seats: make([]Seat, 2+random.IntN(8))}, random.Uint(), random.IntN(3), 1+random.IntN(2)
		for row := range s.Seats {
			if o := byte(random.IntN(operators + 1)); o < operators {
				s.Seats[row] = Seat{ident.PublicKey{1}, ident.PublicKey{o}}
			}
		}
		want := 0
		for plus := range uint(1 << operators) {
			least := len(s.Seats)
			for minus := range uint(1 << operators) {
				rows := 0
				for row, seat := range s.Seats {
					if o := seat.Operator[0]; !seat.Node.IsZero() && (has>>row|plus>>o)&^(minus>>o)&1 != 0 {
						rows++
					}
				}
				if bits.OnesCount(minus) == lost {
					least = min(least, rows)
				}
			}
			if bits.OnesCount(plus) == added {
				want = max(want, least)
			}
		}
		if got := s.remaining(func(row int) bool { return has>>row&1 != 0 }, added, lost); got != want {
			t.Fatalf("rows %b of %v, with %d operators more and %d less, are %d and not %d", has, s.Seats, added, lost, want, got)
		}
	}
}

func TestEachBufferFitsItsClass(t *testing.T) {
	for n := pooledFrom; n < MaxSealed; n += n/37 + 1 {
		class, size := sizeClass(n)
		if again, same := sizeClass(size); size < n || size > n+n/4 || again != class || same != size {
			t.Fatalf("%d bytes have class %d of %d bytes", n, class, size)
		}
	}
}
