package directio

import "testing"

func TestPoolLendsEachOfAFewBuffersOnce(t *testing.T) {
	var pool Pool
	lent := map[*byte]func(){}
	for range mostLent {
		p, giveBack := pool.Borrow()
		if len(p) != LongSize || !aligned(p) || lent[&p[0]] != nil {
			t.Fatalf("buffer %d has %d bytes, is not aligned or is lent twice", len(lent), len(p))
		}
		lent[&p[0]] = giveBack
	}
	for first, giveBack := range lent {
		if p, _ := pool.Borrow(); p != nil {
			t.Fatal("one buffer too many")
		}
		giveBack()
		if p, _ := pool.Borrow(); p == nil || &p[0] != first {
			t.Fatal("a returned buffer is not used again")
		}
	}
}
