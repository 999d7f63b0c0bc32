package seating

import (
	"maps"
	"slices"

	"holdfast/internal/system/diskspace"
	"holdfast/store/seats"
)

// This file holds whether one more disk can cure a lack of room.
//
// If one more disk cannot give room, the hint names the disks to replace.

// Cramped returns the folders that need larger disks, or nil if one more disk of any size would give room. Without
// Sizes, it takes all that the disks hold for the store's.
func (s Store) Cramped() (folders []seats.Folder) {
	if len(s.Active()) == 0 || slices.ContainsFunc(s.Active(), func(seat seats.Seat) bool { return s.Spaces[seat.Folder].Size == 0 }) {
		return nil
	}
	if s.stored() == 0 {
		s.Sizes = s.mostSizes()
	}
	wanted := s.Today().Room + max(s.stored()/10, 16<<20)
	more, added := s, seats.Folder{ID: "added"}
	for _, f := range s.Folders {
		added.Disk = max(added.Disk, f.Disk+1)
	}
	more.Folders, more.Spaces = append(slices.Clone(s.Folders), added), maps.Clone(s.Spaces)
	more.Spaces[added.ID] = Space{added.ID, diskspace.Disk{Free: endless, Size: endless}}
	if more.Add(added).Room >= wanted {
		return nil
	}
	free := s.free(s.Layout)
	for _, f := range s.Folders {
		if sharing := s.sharing(f); len(s.In(f)) > 0 && s.reach(s.Layout, sharing, free)/int64(len(sharing))*seats.Readable < wanted {
			folders = append(folders, f)
		}
	}
	return folders
}

// sharing returns the seats whose folders are on the file system of one.
func (s Store) sharing(f seats.Folder) []seats.Seat {
	return slices.DeleteFunc(s.Active(), func(seat seats.Seat) bool { return s.Spaces[seat.Folder] != s.Spaces[f.ID] })
}

// mostSizes returns what each seat can have at most, since all have the same.
func (s Store) mostSizes() (all [seats.Count]int64) {
	most := int64(endless)
	for _, seat := range s.Active() {
		space := s.Spaces[seat.Folder]
		most = min(most, (space.Size-space.Free)/int64(len(s.sharing(s.FolderOf(seat)))))
	}
	for i := range all {
		all[i] = most
	}
	return all
}
