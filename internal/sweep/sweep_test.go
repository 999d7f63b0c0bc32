package sweep

import (
	"errors"
	"math/rand/v2"
	"testing"
)

func itself(key uint64) uint64 { return key }

func TestEachKeyIsInOnePass(t *testing.T) {
	const limit, repeats = 100, 3
	random := rand.New(rand.NewPCG(1, 2))
	for _, size := range []int{0, limit, limit + 1, 50 * limit} {
		keys, counted, passes := make([]uint64, size), map[uint64]int{}, 0
		for i := range keys {
			keys[i] = random.Uint64()
		}
		m := New[uint64, int](limit, itself)
		for range m.Passes() {
			for i := range repeats * size {
				n, _ := m.Get(keys[i%size])
				if err := m.Put(keys[i%size], n+1); err != nil || m.Len() > limit {
					t.Fatalf("%d keys: %d held, %v", size, m.Len(), err)
				}
			}
			for key, n := range m.All() {
				counted[key] += n
			}
			passes++
		}
		for _, key := range keys {
			if counted[key] != repeats {
				t.Fatalf("%d keys: one was counted %d times", size, counted[key])
			}
		}
		if passes > 1+3*size/(2*limit) || size <= limit && passes != 1 {
			t.Errorf("%d keys took %d passes", size, passes)
		}
	}
}

func TestChosenKeysEndInAnError(t *testing.T) {
	m := New[uint64, bool](10, itself)
	var err error
	for pass := range m.Passes() {
		for key := range uint64(11) {
			err = errors.Join(err, m.Put(1<<63+key, true))
		}
		if pass > 100 {
			t.Fatal("the passes do not end")
		}
	}
	if !errors.Is(err, ErrCrowded) {
		t.Error(err)
	}
}
