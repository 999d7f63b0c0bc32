package seating

import (
	"math"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
	"holdfast/store/seats"
)

// Space is one file system. Folders on the same one have equal values; an absent folder has the zero value.
type Space struct {
	Name string
	diskspace.Disk
}

// Store is a store as it is now, with the folder that is to join it.
type Store struct {
	seats.Layout                    // as mounted
	Spaces       map[string]Space   // by the folder's ID
	Sizes        [seats.Count]int64 // what each seat has in its own folder, or is to get there
	Lost         []seats.Seat       // that are to be rebuilt, so that they free nothing where they were
}

// Measure looks at the disks of a layout, and at that of a folder which may still have to be made.
func Measure(l seats.Layout, joining ...seats.Folder) Store {
	l, _ = l.AsMounted()
	known := len(l.Folders)
	for _, f := range joining {
		if _, isKnown := l.Folder(f.ID); !isKnown {
			l.Folders = append(l.Folders, f)
		}
	}
	found := fan.Map(l.Folders, fan.All, func(f seats.Folder) Space {
		places := []string{f.Mark()}
		if slices.Contains(l.Folders[known:], f) {
			places = []string{f.Path, filepath.Dir(f.Path)}
		}
		space, _ := seats.Ask(l, f, stall.Glance, func() (Space, error) { return spaceAt(places), nil }) // a silent disk has no room
		return space
	})
	s := Store{Layout: l, Spaces: map[string]Space{}}
	for i, f := range l.Folders {
		s.Spaces[f.ID] = found[slices.IndexFunc(found, func(first Space) bool { return first.Name == found[i].Name })]
	}
	return s
}

// spaceAt measures the first of some places that exists.
func spaceAt(places []string) Space {
	for _, path := range places {
		info, err := os.Stat(path)
		if err != nil {
			continue
		}
		if !info.IsDir() {
			path = filepath.Dir(path)
		}
		d := diskspace.Measure(path)
		d.Free = min(d.Free, endless) // of a file system that does not say
		return Space{mounts.SpaceOf(path), d}
	}
	return Space{}
}

// endless is more than any disk has, and leaves room for sums.
const endless = 1 << 56

// free returns what backups could take of each file system, once the seats are where a layout has them.
func (s Store) free(next seats.Layout) map[Space]int64 {
	all := map[Space]int64{}
	for _, space := range s.Spaces {
		all[space] = space.Free - seats.LedgersReserve - seats.Headroom(space.Disk)
	}
	for _, seat := range s.Active() {
		size := s.Sizes[seat.Number-1]
		all[s.Spaces[next.Seats[seat.Number-1].Folder]] -= size
		if !s.isLost(seat) {
			all[s.Spaces[seat.Folder]] += size
		}
	}
	return all
}

func (s Store) isLost(seat seats.Seat) bool {
	return slices.ContainsFunc(s.Lost, func(lost seats.Seat) bool { return lost.Number == seat.Number })
}

// Room returns how much more data a layout takes. Every seat gets the same amount, so the group of seats that has the
// least space for each of them decides.
func (s Store) Room(next seats.Layout) int64 {
	active, free := next.Active(), s.free(next)
	least := int64(math.MaxInt64)
	for group := range groupsOf(active) {
		if len(group) > 0 {
			least = min(least, s.reach(next, group, free)/int64(len(group)))
		}
	}
	return min(least, endless) * seats.Readable
}

// reach returns the free bytes of all file systems that some seats use.
func (s Store) reach(next seats.Layout, group []seats.Seat, free map[Space]int64) (sum int64) {
	var counted []Space
	for _, f := range next.Folders {
		isUsed := slices.ContainsFunc(group, func(seat seats.Seat) bool { return uses(seat, f) })
		if space := s.Spaces[f.ID]; isUsed && !slices.Contains(counted, space) {
			counted, sum = append(counted, space), sum+max(0, free[space])
		}
	}
	return sum
}

func uses(seat seats.Seat, f seats.Folder) bool {
	return seat.Folder == f.ID || seat.Number == f.VolumeOf
}

// copyReserve is what a move leaves free on the disk to which it copies.
const copyReserve = 2 * seats.LedgersReserve

// fits reports whether each disk can take the seats that come to it.
func (s Store) fits(next seats.Layout) bool {
	coming := map[Space]int64{}
	for _, seat := range s.Active() {
		to := next.Seats[seat.Number-1].Folder
		if to == seat.Folder {
			continue
		}
		space, size := s.Spaces[to], s.Sizes[seat.Number-1]
		if space.Free < coming[space]+size+copyReserve {
			return false
		}
		if s.isLost(seat) || space != s.Spaces[seat.Folder] {
			coming[space] += size
		}
	}
	return true
}
