//go:build slow

package remote

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/powercut"
)

func TestPowerCutKeepsACopyInAFolder(t *testing.T) {
	disk := powercut.New(t)
	dir := filepath.Join(disk.Dir, "copy")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	conn, err := openFolder(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	stored := map[string]powercut.Step{}
	for _, name := range []string{"vault/shards/00/first", "vault/shards/00/second", "vault/ledger/third", "marker"} {
		_, failed := conn.Put(t.Context(), name, []byte(strings.Repeat(name, 100)), time.Time{})
		stored[name], err = disk.Now(), errors.Join(err, failed)
	}
	if err := errors.Join(err, conn.Close()); err != nil {
		t.Fatal(err)
	}
	disk.EachCut(t, func(cut powercut.Cut) {
		for name, step := range stored {
			got, err := os.ReadFile(filepath.Join(dir, name))
			mayBeAbsent := cut.Step < step && errors.Is(err, fs.ErrNotExist)
			if !mayBeAbsent && string(got) != strings.Repeat(name, 100) {
				t.Errorf("%s has %d bytes: %v", name, len(got), err)
			}
		}
	})
}

// A friend's line admits one key. A machine that lost it would need a new line.
func TestPowerCutKeepsTheKeyForAFriend(t *testing.T) {
	disk := powercut.New(t)
	path := filepath.Join(disk.Dir, "home", "offsite", "pending.key")
	key, err := pendingKey(path)
	if err != nil {
		t.Fatal(err)
	}
	made := disk.Now()
	disk.EachCut(t, func(cut powercut.Cut) {
		again, err := pendingKey(path)
		if err != nil {
			t.Fatal(err)
		}
		if cut.Step >= made && again.friend != key.friend {
			t.Error("the key is lost")
		}
	})
}
