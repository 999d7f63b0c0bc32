package loss

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
)

// contents is one state, by name.
type contents map[string]uint64

func (s contents) list(see func(Item)) error {
	for name, content := range s {
		see(Item{Name: name, Content: content, Size: 100})
	}
	return nil
}

func (s contents) has(m *Missing) bool {
	m.Reset()
	_ = s.list(m.See)
	return m.AreBack()
}

// The invariant: a loss ends with the state from before, and never while a deleted item is gone or has another content.
func TestNoLossEndsWhileAnItemIsGone(t *testing.T) {
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		before := contents{}
		for i := range 1 + random.IntN(60) {
			before[fmt.Sprint(i)] = random.Uint64N(8) // many are equal
		}
		after, gone, harm := maps.Clone(before), []string{"0"}, random.Float64()
		delete(after, "0")
		c := Change{Before: Tally{Items: int64(len(before))}, Gone: 1}
		for i := 1; i < len(before); i++ {
			switch name := fmt.Sprint(i); {
			case random.Float64() > harm:
				continue
			case random.IntN(4) == 0:
				after[name] = 100
			default:
				delete(after, name)
				gone = append(gone, name)
			}
			c.Gone++
		}
		listAfter := after.list
		if seed%5 == 0 {
			listAfter = func(func(Item)) error { return errors.New("it has expired") }
		}
		m, err := FindMissing(c, Policy{Live: seed%2 == 0}, before.list, listAfter)
		if err != nil || !before.has(m) || after.has(m) {
			t.Fatalf("seed %d: the states before and after are not told apart: %v", seed, err)
		}
		nearly, name := maps.Clone(before), gone[random.IntN(len(gone))]
		nearly[name] = 200
		if nearly.has(m) {
			t.Fatalf("seed %d: %s has another content", seed, name)
		}
		if delete(nearly, name); nearly.has(m) {
			t.Fatalf("seed %d: %s is gone", seed, name)
		}
	}
}

func TestOverwrittenItemsMustComeBackToo(t *testing.T) {
	before, junk, otherJunk := contents{}, contents{}, contents{}
	for i := range uint64(20) {
		name := fmt.Sprint(i)
		before[name], junk[name], otherJunk[name] = i, 100+i, 200+i
	}
	m, err := FindMissing(Change{Gone: 20}, Policy{}, before.list, junk.list)
	if err != nil || otherJunk.has(m) || !before.has(m) {
		t.Errorf("a second encryption passes for the former content: %v", err)
	}
}

func TestWhichOverwrittenItemsHoldALossOpen(t *testing.T) {
	const junk = 1000
	state := func(first int, database uint64, size int64) Listing {
		return func(see func(Item)) error {
			see(Item{Name: "shop.db", Content: database, Size: size})
			for i := first; i < 40; i++ {
				see(Item{Name: fmt.Sprint(i), Content: uint64(i), Size: 100})
			}
			return nil
		}
	}
	for name, c := range map[string]struct {
		Policy
		size    int64
		content uint64 // of the database, once the deleted items are back
		ends    bool
	}{
		"a small edit":                        {size: 100, content: junk, ends: true},
		"most of the bytes stay encrypted":    {size: 1 << 30, content: junk},
		"a large file that changes every day": {size: 1 << 30, content: junk + 1, ends: true},
		"a settled object is encrypted again": {Policy: Policy{Live: true, Strict: true}, size: 100, content: junk + 1},
	} {
		m, err := FindMissing(Change{Gone: 13}, c.Policy, state(0, 100, c.size), state(12, junk, c.size))
		_ = state(0, c.content, c.size)(m.See)
		if err != nil || m.AreBack() != c.ends {
			t.Errorf("%s: the loss ends: %v, %v", name, m.AreBack(), err)
		}
	}
}
