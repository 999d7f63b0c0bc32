package ownstore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"holdfast/internal/system/stall"
	"holdfast/p2p/network/pass"
	"holdfast/store/seats"
)

// Plan is what some folders mean for a home. Nothing is written until Apply.
type Plan struct {
	seats.Layout
	New     bool    // the store is still to be made
	Adopted bool    // the store exists, and is new to this home
	Unused  []error // why some of the folders are left out
	Moved   []Move  // the folders that this home has known under other paths
}

// Move is a folder's change of path.
type Move struct{ From, To string }

// Plan looks at one or more absolute paths: new folders, or those of a store, wherever they are mounted now.
func (s Store) Plan(paths []string) (p Plan, err error) {
	l, unknown := s.Layout()
	found := map[string]seats.File{}
	var hung []error
	for _, path := range paths {
		f, err := l.Watched(s.Home).Read(seats.Folder{Path: path}, stall.SpinUp)
		if errors.Is(err, stall.ErrHung) {
			hung = append(hung, err)
		}
		if errors.Is(err, fs.ErrPermission) {
			return p, denied(path, err)
		}
		if err != nil {
			continue
		}
		if found[path] = f; l.Store == "" && f.Generation > 0 {
			l = f.Layout
		}
		l = l.Newest(f.Layout)
	}
	if len(hung) == 0 {
		addByMark(l, paths, found)
	}
	if err := checkOneHistory(l, paths, found); err != nil {
		return p, err
	}
	switch {
	case l.Store != "":
		p, err = s.planExisting(Plan{Layout: l.Watched(s.Home), Adopted: unknown != nil}, paths, found)
	case len(hung) > 0:
		err = errors.Join(hung...)
	case errors.Is(unknown, seats.ErrNone):
		p, err = s.planNew(paths)
	default:
		err = unknown
	}
	if own, none := pass.Open(s.Home); err == nil && none == nil && own.Name != p.Network() {
		err = fmt.Errorf("%w: %s", ErrJoined, own.Name)
	}
	return p, err
}

// addByMark finds the folders whose own copy of the layout is damaged. Their seats write a new one when they start.
func addByMark(l seats.Layout, paths []string, found map[string]seats.File) {
	for _, path := range paths {
		if f, isOurs := l.HeldBy(path); isOurs && found[path].Store == "" {
			found[path] = seats.File{Here: f.ID, Layout: l}
		}
	}
}

// checkOneHistory names the two sides, if some folders do not follow the newest layout's history.
func checkOneHistory(l seats.Layout, paths []string, found map[string]seats.File) error {
	var ours, others []string
	for _, path := range paths {
		f := found[path]
		if _, isCurrent := l.Folder(f.Here); l.DivergesFrom(f.Layout) {
			others = append(others, path)
		} else if isCurrent {
			ours = append(ours, path)
		}
	}
	if len(others) == 0 {
		return nil
	}
	side := cmp.Or(strings.Join(ours, " with "), "this machine's store")
	return fmt.Errorf("%s and %s %w", strings.Join(others, " with "), side, seats.ErrDiverged)
}

func (s Store) planExisting(p Plan, paths []string, found map[string]seats.File) (Plan, error) {
	seen := map[string]string{}
	for _, path := range paths {
		f, holdsStore := found[path]
		_, isKnown := FolderAt(p.Layout, path)
		known, isCurrent := p.Folder(f.Here)
		switch {
		case !holdsStore && isKnown: // whatever uses the store reports it
		case !holdsStore && slices.Contains(p.Replaced, path):
			p.Unused = append(p.Unused, fmt.Errorf("the folder in %s %w", path, ErrSuperseded))
		case !holdsStore && p.Adopted:
			p.Unused = append(p.Unused, fmt.Errorf("%s holds no store: %w", path, ErrAbsent))
		case f.Store != p.Store:
			return p, fmt.Errorf("%s %w", path, ErrForeign)
		case !isCurrent:
			p.Unused = append(p.Unused, fmt.Errorf("the folder in %s %w", path, ErrSuperseded))
		default:
			if err := checkOnly(p.Layout, known, path, p.Adopted && seen[f.Here] == ""); err != nil {
				return p, err
			}
			if !p.Adopted && placeOf(p.Layout, known) != resolved(path) {
				if !s.AcceptsOlder && s.isOlder(p.Layout, known, path) {
					return p, ObstacleError{path, fmt.Errorf("%s %w %s, and lacks later backups", path, ErrOlder, known.Path)}
				}
				p.Moved = append(p.Moved, Move{known.Path, path})
			}
			p.Layout = p.WithPath(f.Here, path)
			seen[f.Here] = path
		}
	}
	return p, nil
}

func (s Store) planNew(paths []string) (Plan, error) {
	if len(paths) > seats.Count {
		return Plan{}, fmt.Errorf("%s %w: a new store has at most %d folders", paths[seats.Count], ErrUnfit, seats.Count)
	}
	l := seats.Layout{Store: randomID(4)}
	unfinished := s.unfinished()
	for _, path := range paths {
		_, wasBegun := FolderAt(unfinished, path)
		if err := checkVacant(path); err != nil && !wasBegun {
			return Plan{}, err
		}
		if err := s.checkFit(l, path); err != nil {
			return Plan{}, err
		}
		l.Folders = append(l.Folders, newFolder(l, path))
	}
	l, _ = l.AsMounted() // a later folder may lie on the disks of two earlier ones
	return Plan{Layout: spread(l), New: true}, nil
}

// spread gives each folder a seat, and the other seats to the disks that have the fewest.
func spread(l seats.Layout) seats.Layout {
	for i := range l.Seats {
		f := slices.MinFunc(l.Folders, func(a, b seats.Folder) int { return compareLoad(l, a, b) })
		if i < len(l.Folders) {
			f = l.Folders[i]
		}
		l.Seats[i] = seats.Seat{Number: i + 1, Folder: f.ID}
	}
	return l
}

// compareLoad orders folders by the seats on their disks, and then by their own.
func compareLoad(l seats.Layout, a, b seats.Folder) int {
	return cmp.Or(len(l.OnDisk(a.Disk))-len(l.OnDisk(b.Disk)), len(l.In(a))-len(l.In(b)))
}
