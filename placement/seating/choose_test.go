package seating

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/internal/system/diskspace"
	"holdfast/store/seats"
)

const gib = 1 << 30

// storeOf has a disk for each room, in GiB, and the seats on the disks that a text names, such as "aabb".
func storeOf(on string, size int64, rooms ...int64) Store {
	s := Store{Spaces: map[string]Space{}}
	for i, room := range rooms {
		id := string(rune('a' + i))
		s.Folders = append(s.Folders, seats.Folder{ID: id, Path: id, Disk: i + 1})
		s.Spaces[id] = Space{id, diskspace.Disk{Size: 1 << 50, Free: (room+1)*gib + seats.LedgersReserve}}
	}
	for i := range s.Seats {
		s.Seats[i], s.Sizes[i] = seats.Seat{Number: i + 1, Folder: on[i : i+1]}, size*gib
	}
	return s
}

func (s Store) last() seats.Folder { return s.Folders[len(s.Folders)-1] }

func textOf(l seats.Layout) (text string) {
	for _, seat := range l.Seats {
		text += seat.Folder
	}
	for _, f := range l.Folders {
		if f.VolumeOf > 0 {
			text += fmt.Sprint("+", f.VolumeOf)
		}
	}
	return text
}

func TestUsualChanges(t *testing.T) {
	for _, c := range []struct {
		s             Store
		leaving, want string
	}{
		{storeOf("aaaa", 10, 900, 900), "", "aabb"},
		{storeOf("aaaa", 10, 900, 9000), "", "aabb"}, // a second disk is there to survive the first
		{storeOf("aaaa", 100, 0, 150), "", "aaab"},   // it cannot take two seats
		{storeOf("abab", 100, 0, 900, 900), "", "cbcb"},
		{storeOf("abab", 100, 0, 0, 900), "", "abcc"},
		{storeOf("abcd", 100, 500, 0, 500, 500, 900), "", "abcd+2"},
		{storeOf("abab", 100, 0, 900, 900), "a", "cbcb"},
		{storeOf("abac", 100, 0, 900, 900), "a", "cbbc"},
		{storeOf("abab", 100, 0, 900, 150), "a", "cbcb"}, // the move fails, and the promise is not given up
	} {
		got := c.s.Add(c.s.last())
		if old, found := c.s.Folder(c.leaving); found {
			got = c.s.Replace(old, c.s.last())
		}
		if textOf(got.Layout) != c.want {
			t.Errorf("%s without %q: got %s, want %s", textOf(c.s.Layout), c.leaving, textOf(got.Layout), c.want)
		}
	}
}

func TestDisksThatNoFurtherOneRelieves(t *testing.T) {
	for want, stores := range map[string][]Store{
		"":   {storeOf("aaaa", 100, 0), storeOf("abab", 100, 0, 0), storeOf("abcd", 100, 0, 500, 500, 500)},
		"ac": {storeOf("abcd", 100, 0, 500, 0, 500)},
	} {
		for _, s := range stores {
			var got string
			for _, f := range s.Cramped() {
				got += f.ID
			}
			if got != want {
				t.Errorf("%s: got %q, want %q", textOf(s.Layout), got, want)
			}
		}
	}
}

// survives counts the disks that may be lost by trying every set of them. A text such as "aabb+1" has its volume on disk last.
func survives(text string, last byte) int {
	on, volume, _ := strings.Cut(text, "+")
	worst := seats.Count
	for lost := range 1 << 5 {
		harmed, disks := 0, strings.Count(fmt.Sprintf("%b", lost), "1")
		for i := range on {
			if lost>>(on[i]-'a')&1 == 1 || volume == fmt.Sprint(i+1) && lost>>(last-'a')&1 == 1 {
				harmed++
			}
		}
		if harmed > 2 {
			worst = min(worst, disks-1)
		}
	}
	return worst
}

// fill gives every seat one GiB at a time, and returns the data that has fitted; -1 if the seats cannot even move.
func fill(s Store, text string) (room int64) {
	on, volume, _ := strings.Cut(text, "+")
	free := map[string]int64{}
	for id, space := range s.Spaces {
		free[id] = space.Free/gib - 1
	}
	for i, seat := range s.Seats {
		if to := on[i : i+1]; to != seat.Folder {
			if free[to] -= s.Sizes[i] / gib; free[to] < 0 {
				return -1
			}
		}
	}
	for i, seat := range s.Seats {
		if on[i:i+1] != seat.Folder {
			free[seat.Folder] += s.Sizes[i] / gib
		}
	}
	for ; ; room += 2 * gib {
		for i := range on {
			to := on[i : i+1]
			if volume == fmt.Sprint(i+1) && free[s.last().ID] > 0 {
				to = s.last().ID
			}
			if free[to]--; free[to] < 0 {
				return room
			}
		}
	}
}

// rivals lists every layout that a change could reach.
func rivals(s Store, leaving string) (all []string) {
	named, n := s.last().ID, len(s.Folders)
	for code := range n * n * n * n {
		text, isAllowed := "", true
		for _, seat := range s.Seats {
			to := s.Folders[code%n].ID
			mayMove := leaving == seat.Folder || leaving == "" && to == named
			text, code, isAllowed = text+to, code/n, isAllowed && to != leaving && (to == seat.Folder || mayMove)
		}
		if isAllowed && strings.Contains(text, named) {
			all = append(all, text)
		}
	}
	for i := 0; leaving == "" && i < seats.Count; i++ {
		all = append(all, fmt.Sprint(textOf(s.Layout), "+", i+1))
	}
	return all
}

func TestNoLayoutThatKeepsThePromiseHasMoreRoom(t *testing.T) {
	race.Skip(t, "compares many layouts, one after another")
	for seed := range uint64(600) {
		r := rand.New(rand.NewPCG(seed, 0))
		on := []string{"aaaa", "abab", "aaab", "abca", "abcd"}[r.IntN(5)]
		rooms := make([]int64, slices.Max([]byte(on))-'a'+2)
		for i := range rooms {
			rooms[i] = r.Int64N(3) * r.Int64N(300)
		}
		s, leaving := storeOf(on, 1+r.Int64N(80), rooms...), []string{"", "a"}[r.IntN(2)]
		got, last := s.Add(s.last()), s.last().ID[0]
		if leaving != "" {
			got = s.Replace(s.Folders[0], s.last())
		}
		chosen, today := textOf(got.Layout), survives(on, last)
		room, promise := fill(s, chosen), survives(chosen, last)
		if promise < today || promise != got.Promise.DisksMayFail || room >= 0 && (got.Room < room || got.Room > room+2*gib) {
			t.Fatalf("seed %d: %s becomes %s, survives %d and takes %d, but claims %+v", seed, on, chosen, promise, room, got)
		}
		for _, rival := range rivals(s, leaving) {
			more, other := fill(s, rival), survives(rival, last)
			isWorthLess := other < promise && room+2*gib >= min(more/2, s.stored())
			if other >= today && !isWorthLess && more-more/20 > room+2*gib {
				t.Fatalf("seed %d: %s with %v becomes %s with %d GiB, but %s has %d", seed, on, rooms, chosen, room/gib, rival, more/gib)
			}
		}
	}
}
