package tablestore

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/bucket/table"
	"holdfast/internal/dev/seeded"
)

// filledSorter returns a sorter with changes of few keys, and these changes.
func filledSorter(t *testing.T, memory int) (*sorter, []*change) {
	s, err := newSorter(filepath.Join(t.TempDir(), "sort"), memory)
	check(t, err)
	t.Cleanup(s.close)
	r, all := rand.New(rand.NewPCG(seeded.Seed(t), 1)), []*change{}
	for i := range uint64(2000) {
		c := &change{Row: table.Row{Key: bytes.Repeat(fmt.Append(nil, r.IntN(150)), 1+200*r.IntN(2))}, gone: r.IntN(4) == 0, number: i}
		if !c.gone {
			c.Value = fmt.Append(nil, i)
		}
		check(t, s.add(c))
		all = append(all, c)
	}
	return s, all
}

func TestSortingKeepsTheOrderOfOneKeysChanges(t *testing.T) {
	for _, memory := range []int{300, 20_000, sortMemory} {
		s, want := filledSorter(t, memory)
		slices.SortStableFunc(want, func(a, b *change) int { return bytes.Compare(a.Key, b.Key) })
		var got []*change
		take := func(c *change) error { got = append(got, c); return nil }
		check(t, s.drain([]byte("5"), take))
		if below := slices.IndexFunc(want, func(c *change) bool { return c.Key[0] >= '5' }); len(got) != below {
			t.Errorf("with %d bytes, %d changes come before a key, and not %d", memory, len(got), below)
		}
		check(t, s.drain(nil, take))
		same := func(a, b *change) bool {
			return a.number == b.number && bytes.Equal(appendChange(nil, a), appendChange(nil, b))
		}
		if !slices.EqualFunc(got, want, same) {
			t.Errorf("with %d bytes, the %d changes differ from the %d that were added", memory, len(got), len(want))
		}
	}
}

func TestSortingFindsDamageInItsFile(t *testing.T) {
	s, _ := filledSorter(t, 4*sortBuffer)
	_, err := s.file.WriteAt([]byte("damaged"), 2*sortBuffer)
	check(t, err)
	if err := s.drain(nil, func(*change) error { return nil }); err == nil {
		t.Error("the changes were returned")
	}
}

func TestABaseOutOfOrderIsRefused(t *testing.T) {
	l := loader{local: emptyReplica(t).local}
	check(t, l.add(t.Context(), &change{Row: table.Row{Key: []byte("b")}}))
	if err := l.add(t.Context(), &change{Row: table.Row{Key: []byte("a")}}); !errors.Is(err, ErrMalformed) {
		t.Errorf("the loader returned %v", err)
	}
}
