//go:build slow

package flushes

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/app/setup"
	"holdfast/internal/dev/powercut"
	"holdfast/node/ownstore"
	"holdfast/recovery/keptkit"
	"holdfast/store/seats"
	"holdfast/vault/local"
)

// lostStore gives a home the layout of a store whose only disk is gone.
func lostStore(t *testing.T, h local.Home) seats.Layout {
	l := seats.Layout{Store: "0123abcd", Generation: 1, Folders: []seats.Folder{{ID: "disk", Path: filepath.Join(t.TempDir(), "gone"), Disk: 1}}}
	for i := range l.Seats {
		l.Seats[i] = seats.Seat{Number: i + 1, Folder: "disk", Port: i + 1}
	}
	must(t, os.MkdirAll(seats.HomeDir(h.Dir), 0o700))
	must(t, seats.File{Layout: l}.Write(seats.HomeDir(h.Dir)))
	return l
}

func TestPowerCutKeepsWhatStartingOverSetsAside(t *testing.T) {
	disk := powercut.New(t)
	h := newHome(t, disk)
	store := ownstore.Store{Home: h.Dir}
	former := local.Home{Dir: store.FormerHome(lostStore(t, h))}
	pathsIn := func(h local.Home) []string {
		return []string{h.AccessKeyFile("shop"), filepath.Join(keptkit.Dir(h), keptkit.NoteName)}
	}
	for _, path := range pathsIn(h) {
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, nil, 0o600))
	}
	disk.FlushAll()
	must(t, setup.StartOver(t.Context(), h, store))
	done := disk.Now()

	disk.EachCut(t, func(cut powercut.Cut) {
		for i, path := range pathsIn(h) {
			stays, isAside := local.Absent(path) != nil, local.Absent(pathsIn(former)[i]) != nil
			if !stays && !isAside {
				t.Errorf("%s is lost", path)
			}
			if stays && cut.Step >= done {
				t.Errorf("%s is back", path)
			}
		}
	})
}
