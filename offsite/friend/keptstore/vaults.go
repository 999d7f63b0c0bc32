package keptstore

import (
	"io/fs"
	"path"
	"strconv"

	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/store/backupdir"
)

// maxVaults bounds the search for the key of a kit, which a thief could otherwise make too slow for a recovery.
const maxVaults = 64

// admitVault refuses a ledger file whose vault would be one too many in its volume.
func (t *txn) admitVault(file string) error {
	name, _ := backupdir.SplitKeptPath(file)
	if _, o, ok := layout.Parse(name); !ok || o.Kind == layout.Shard {
		return nil
	}
	own := path.Dir(path.Dir(file))
	if _, err := t.root.Lstat(own); !isAbsent(err) {
		return err
	}
	others, err := fs.ReadDir(t.root.FS(), path.Dir(own))
	if len(others) >= maxVaults {
		return ErrCrowded
	}
	return unlessAbsent(err)
}

// FirstCharters returns each version that claims to be a vault's first charter or its spare, as its file shows it. Low numbers come first.
func (s *Store) FirstCharters() (all []remote.Version, _ error) {
	root, err := s.open()
	if err != nil {
		return nil, err
	}
	defer root.Close()
	for number := 1; number <= backupdir.MaxKeptVersions; number++ {
		for _, folder := range []string{layout.Ledgers, layout.SpareLedgers} {
			vaults, _ := fs.ReadDir(root.FS(), path.Clean(backupdir.KeptPath(folder, number))) // most are absent, and each has a spare
			for _, vault := range vaults {
				name := folder + vault.Name() + "/charter/1"
				if info, err := root.Lstat(backupdir.KeptPath(name, number)); err == nil && isName(name) {
					all = append(all, remote.Version{Name: name, ID: strconv.Itoa(number), Size: info.Size(), Uploaded: info.ModTime()})
				}
			}
		}
	}
	return all, nil
}
