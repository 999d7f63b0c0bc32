package cli

import (
	"holdfast/internal/format/seats"
	"holdfast/internal/system/shell"
	"holdfast/vault"
)

// missingFolders returns the paths at which a vault's own store lacks a disk with seats.
func missingFolders(s *vault.Session) (paths []string) {
	l, err := seats.Load(s.Home.Dir)
	if err != nil || l.Network() != s.Charter().Network {
		return nil
	}
	for _, f := range l.Folders {
		if found, _ := seats.ReadFile(f.Dir()); found.Here != f.ID && len(l.In(f)) > 0 {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

func replaceDisk(path string) string {
	return "holdfast store replace " + shell.Quote(path) + " NEW --phrase-file KIT"
}

func wayByNewDisk(missing []string) Way {
	w := Way{Name: "new_disk", Text: "A disk that is mounted again is picked up by itself. A dead one can be replaced while two other seats are left."}
	for _, path := range missing {
		w.Steps = append(w.Steps, step{Command: replaceDisk(path)})
	}
	return w
}
