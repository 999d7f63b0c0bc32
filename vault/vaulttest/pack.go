package vaulttest

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/ledger/pack"
	"holdfast/store/disk"
)

// PackLedgers moves all entries, requests and releases of a volume into one pack for each vault, which is
// more than a member would.
func PackLedgers(t testing.TB, volume string) {
	t.Helper()
	charters, err := filepath.Glob(filepath.Join(volume, "ledger", "*", "charter"))
	for _, charter := range charters {
		err = errors.Join(err, packLedger(filepath.Dir(charter)))
	}
	if err != nil || len(charters) == 0 {
		t.Fatalf("pack %d ledgers: %v", len(charters), err)
	}
}

func packLedger(dir string) error {
	var files []pack.File
	for _, folder := range pack.Folders() {
		paths, _ := filepath.Glob(filepath.Join(dir, folder.String(), "*"))
		for _, path := range paths {
			id, ok := disk.ParseDigest(filepath.Base(path))
			if !ok {
				continue
			}
			p, err := os.ReadFile(path)
			if err := errors.Join(err, os.Remove(path)); err != nil {
				return err
			}
			files = append(files, pack.File{Name: pack.Name{Folder: folder, ID: id}, Content: p})
		}
	}
	p, err := pack.Encode(files)
	dir = filepath.Join(dir, pack.Dir)
	return errors.Join(err, os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "1"), p, 0o600))
}
