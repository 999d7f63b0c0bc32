package seats

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"holdfast/internal/system/stall"
)

// Count is how many seats every store has, however few disks there are.
const Count = 4

// Subfolder is all that a store writes into a folder that its owner has named.
const Subfolder = "holdfast-store"

// Layout says which folder holds which seat. The home and every folder have a copy.
type Layout struct {
	Store      string      `json:"store"`      // 8 hexadecimal digits
	Generation int64       `json:"generation"` // grows with each change; 0 while the store is being made
	Folders    []Folder    `json:"folders"`
	Seats      [Count]Seat `json:"seats"`
	Listen     string      `json:"listen,omitempty"`   // the IP address for other machines; empty until an invitation
	Router     string      `json:"router,omitempty"`   // as in node.toml
	Replaced   []string    `json:"replaced,omitempty"` // the paths of former folders, which a script may still name
	Losses     []string    `json:"losses,omitempty"`   // a random mark for each time that a seat was given up and remade

	watch stall.DiskWatch // see Watched
}

// Folder is one place of a store.
type Folder struct {
	ID   string `json:"id"`   // a new disk at the same path has another
	Path string `json:"path"` // as the owner has named it on this machine, absolute
	Disk int    `json:"disk"` // as in Zone
	// VolumeOf is the number of the seat to which this folder adds space; 0 for a folder that holds seats.
	VolumeOf int `json:"volume_of,omitempty"`
}

// Seat is one node of a store, with an operator of its own.
type Seat struct {
	Number  int    `json:"number"` // from 1
	Folder  string `json:"folder"` // an ID
	Port    int    `json:"port"`
	Retired bool   `json:"retired,omitempty"` // it was handed over and emptied, and never starts again
}

// Name is that of the seat's operator, and of its node's folder.
func (s Seat) Name() string { return fmt.Sprintf("seat-%d", s.Number) }

// Dir returns the store's own part of the folder.
func (f Folder) Dir() string { return filepath.Join(f.Path, Subfolder) }

// Network returns the name of the store's closed network.
func (l Layout) Network() string { return networkOf(l.Store) }

// Folder returns the folder with an ID.
func (l Layout) Folder(id string) (Folder, bool) {
	at := slices.IndexFunc(l.Folders, func(f Folder) bool { return f.ID == id })
	if at < 0 {
		return Folder{}, false
	}
	return l.Folders[at], true
}

// FolderOf returns the folder that holds a seat.
func (l Layout) FolderOf(s Seat) Folder {
	f, _ := l.Folder(s.Folder) // a layout without it is not read
	return f
}

// NodeDir returns the folder of a seat's node, as --dir takes it.
func (l Layout) NodeDir(s Seat) string { return filepath.Join(l.FolderOf(s).Dir(), s.Name()) }

// ZoneOf returns where a seat is.
func (l Layout) ZoneOf(s Seat) Zone { return Zone{Machine: l.Store, Disk: l.FolderOf(s).Disk} }

// Active returns the seats that are not retired.
func (l Layout) Active() []Seat {
	return slices.DeleteFunc(l.Seats[:], func(s Seat) bool { return s.Retired }) // l is a copy, and so is its array
}

// In returns the active seats in a folder.
func (l Layout) In(f Folder) []Seat {
	return slices.DeleteFunc(l.Active(), func(s Seat) bool { return s.Folder != f.ID })
}

// OnDisk returns the active seats on a disk.
func (l Layout) OnDisk(disk int) []Seat {
	return slices.DeleteFunc(l.Active(), func(s Seat) bool { return l.FolderOf(s).Disk != disk })
}

func (l Layout) check() error {
	for _, f := range l.Folders {
		_, hasZone := ParseZone(Zone{l.Store, f.Disk}.String())
		hasSeat := f.VolumeOf >= 0 && f.VolumeOf <= Count
		if !hasZone || !hasSeat || f.ID == "" || f.Path == "" {
			return errors.New("a folder is described wrongly")
		}
	}
	for i, s := range l.Seats {
		_, hasFolder := l.Folder(s.Folder)
		hasPort := s.Port > 0 && s.Port < 1<<16
		if !hasFolder || !hasPort || s.Number != i+1 {
			return errors.New("a seat is described wrongly")
		}
	}
	return nil
}
