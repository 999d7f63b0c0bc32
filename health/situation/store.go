package situation

import (
	"errors"
	"io/fs"
	"os"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/stall"
	"holdfast/ledger"
	"holdfast/placement/holdings"
	"holdfast/store/seats"
	"holdfast/vault/holders"
	"holdfast/vault/local"
)

// Fault is what keeps the seats of a folder from working. It is empty for a folder that works.
type Fault string

// The faults.
const (
	Missing  Fault = "missing"  // the disk is unplugged or dead, which look the same
	Replaced Fault = "replaced" // a former disk is in its place
	Denied   Fault = "denied"   // this user may not use it
	Hidden   Fault = "hidden"   // the service cannot reach it, and this process can
	Hung     Fault = "hung"     // the disk gives no answer, and no error
	Failing  Fault = "failing"  // see Folder.Why
)

// Folder is one folder of a store, as this process finds it.
type Folder struct {
	Path  string
	Seats []string // that keep data there
	Fault Fault
	Why   string // the error behind Failing
	Free  int64  // bytes; 0 if the folder cannot be reached

	IsFull   bool  // the error behind Failing is a lack of room
	Reserved int64 // the part of Free that backups leave

	FoundAt []string // where a Missing one is mounted now; several are copies of each other

	homes, emptied []string // the Seats that have their own folders there, and those of them whose files are gone
	hasUsersLink   bool     // the error behind Failing is a link that root does not follow
	isExhausted    bool     // Free is below workingRoom
	lacksInodes    bool     // too few are left for shards
}

// workingRoom is the free space below which a seat may fail to start, or to record a deletion.
const workingRoom = 8 << 20

// Store is the part of this machine's store that one vault uses. It has no Folders if the vault uses none.
type Store struct {
	Folders []Folder
	Alone   bool // no other machine has a seat
	// Elsewhere says that all seats are in the store of one other machine. There are no Folders then.
	Elsewhere bool

	layout  seats.Layout
	members int
	home    string
	vault   ident.CID
	newerIn string // see IsBehindCopy
}

// Of looks at the folders that hold the members of a charter.
func Of(home string, ch ledger.Charter) Store {
	if len(ch.Members) == 0 {
		return Store{}
	}
	s := Store{home: home, vault: ch.ID()}
	if !seats.IsNetwork(ch.Network) {
		return s
	}
	l, err := seats.Load(home)
	if err != nil || l.Network() != ch.Network {
		s.Elsewhere = IsOneStore(ch)
		return s
	}
	own := slices.DeleteFunc(l.Active(), func(seat seats.Seat) bool { return !isMember(ch, l, seat) })
	s.Alone, s.layout, s.members = len(own) == len(ch.Members), l, len(ch.Members)
	for _, f := range l.Folders {
		here := slices.DeleteFunc(slices.Clone(own), func(seat seats.Seat) bool { return seat.Folder != f.ID && seat.Number != f.VolumeOf })
		if len(here) > 0 {
			found, err := seats.Ask(l, f, stall.Glance, func() (Folder, error) { return look(home, l, f), nil })
			if err != nil {
				found = Folder{Path: f.Path, Fault: Hung}
			}
			for _, seat := range here {
				found.Seats = append(found.Seats, seat.Name())
				if seat.Folder == f.ID {
					found.homes = append(found.homes, seat.Name())
				}
			}
			if found.Fault == Missing {
				found.FoundAt = l.Find(f)
			}
			s.Folders = append(s.Folders, found)
		}
	}
	return s
}

// OfProfile is Of for a vault that could not be opened, by its name or ID. It knows only the first charter, and the seats
// that were retired since.
func OfProfile(h local.Home, ref string) Store {
	name, err := h.Find(ref)
	if err != nil {
		return Store{}
	}
	p, _ := h.Load(name)         // a damaged profile is in no store
	first, _ := p.FirstCharter() // likewise
	return Of(h.Dir, first)
}

// IsOneStore reports whether all members of a charter are seats of one store. It looks at no disk.
func IsOneStore(ch ledger.Charter) bool { return holders.IsOneStore(ch) }

func isMember(ch ledger.Charter, l seats.Layout, seat seats.Seat) bool {
	return slices.ContainsFunc(ch.Members, func(m ledger.Member) bool {
		zone, _ := seats.ParseZone(m.Zone) // another node's names no machine
		return zone.Machine == l.Store && m.Name == seat.Name()
	})
}

func look(home string, l seats.Layout, f seats.Folder) Folder {
	found := Folder{Path: f.Path}
	if found.Fault, found.Why = reach(l, f); found.Fault != "" {
		return found
	}
	gauge := seats.Gauge{Disk: diskspace.Measure(f.Dir())}
	found.Free, found.Reserved = gauge.Free, gauge.Reserved()
	found.isExhausted = gauge.Free < workingRoom
	found.lacksInodes = diskspace.LacksInodes(f.Dir(), seats.InodesReserve)
	if slices.Contains(seats.Unseen(home), f.ID) {
		found.Fault = Hidden
		return found
	}
	for _, seat := range l.In(f) {
		if _, err := os.Lstat(l.NodeDir(seat)); errors.Is(err, fs.ErrNotExist) {
			found.Fault, found.Why = Failing, seat.Name()+" has lost its files"
			found.emptied = append(found.emptied, seat.Name())
		} else if err != nil {
			found.Fault, found.Why = Failing, err.Error()
		} else {
			found.addFailure(seats.Failure(home, seat), seats.CauseOfFailure(home, seat))
		}
	}
	return found
}

// addFailure takes in why a seat does not start, which may be empty.
func (f *Folder) addFailure(why string, cause seats.Cause) {
	switch {
	case why == "":
	case f.isBroken(): // another seat's lack of room must not hide that
	case cause == seats.NoAccess:
		f.Fault = Denied
	default:
		f.Fault, f.Why = Failing, why
		f.IsFull = cause == seats.NoRoom || cause == seats.NoInodes
		f.lacksInodes = f.lacksInodes || cause == seats.NoInodes
		f.hasUsersLink = cause == seats.UsersLink
	}
}

// isBroken reports whether a folder gives errors that more room would not end.
func (f Folder) isBroken() bool { return f.Fault == Failing && !f.IsFull }

func reach(l seats.Layout, f seats.Folder) (_ Fault, why string) {
	_, err := os.Lstat(f.Mark())
	switch {
	case err == nil:
		return "", ""
	case errors.Is(err, fs.ErrPermission):
		return Denied, ""
	case !errors.Is(err, fs.ErrNotExist):
		return Failing, errors.Unwrap(err).Error()
	}
	if found, err := seats.ReadFile(f.Dir()); err == nil && found.Store == l.Store {
		if _, current := l.Folder(found.Here); !current {
			return Replaced, ""
		}
	}
	return Missing, ""
}

// Faulty returns the folders that do not work.
func (s Store) Faulty() []Folder {
	return slices.DeleteFunc(slices.Clone(s.Folders), func(f Folder) bool { return f.Fault == "" })
}

// HasFault reports whether any folder does not work.
func (s Store) HasFault() bool { return len(s.Faulty()) > 0 }

// HasFaultBesidesRoom reports whether a folder does not work for another reason than a full disk.
func (s Store) HasFaultBesidesRoom() bool {
	return slices.ContainsFunc(s.Faulty(), func(f Folder) bool { return f.Fault != Failing || !f.IsFull })
}

// IsBroken reports whether the folder at a path gives errors that more room would not end.
func (s Store) IsBroken(path string) bool {
	return slices.ContainsFunc(s.Folders, func(f Folder) bool { return f.Path == path && f.isBroken() })
}

// HasBrokenDisk reports whether any folder does. Its seats announce no free space, so a caller asks this before it
// speaks of room.
func (s Store) HasBrokenDisk() bool { return slices.ContainsFunc(s.Folders, Folder.isBroken) }

// IsExhausted reports whether a disk is too full even for the store's own records. Its folder may have no Fault.
func (s Store) IsExhausted() bool { return len(s.exhausted()) > 0 }

func (s Store) exhausted() []string {
	return pathsOf(slices.DeleteFunc(slices.Clone(s.Folders), func(f Folder) bool { return !f.isExhausted }))
}

// Holding returns the store with only the folders of some seats.
func (s Store) Holding(names ...string) Store {
	s.Folders = slices.DeleteFunc(slices.Clone(s.Folders), func(f Folder) bool {
		return !slices.ContainsFunc(f.Seats, func(seat string) bool { return slices.Contains(names, seat) })
	})
	return s
}

// Paths lists the folders.
func (s Store) Paths() []string { return pathsOf(s.Folders) }

func pathsOf(folders []Folder) (paths []string) {
	for _, f := range folders {
		paths = append(paths, f.Path)
	}
	return paths
}

// Readable reports whether enough members are left to read the vault, and so to replace the folders that do not work.
func (s Store) Readable() bool {
	var out []string
	for _, f := range s.Faulty() {
		out = append(out, f.Seats...)
	}
	slices.Sort(out)
	return holdings.Seats{Working: s.members - len(slices.Compact(out))}.CanServe()
}
