//go:build slow

package main

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
)

// TestTenthReleaseOpensWhole opens all that vault/testdata/release-10.md describes.
func TestTenthReleaseOpensWhole(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Run("from the disk", func(t *testing.T) {
		r := unpackTenthRelease(t)
		r.On("after the fire")
		r.wantNights(func(id, target string) {
			r.Run(0, "recover", "--offline", "--from", r.Path("disk"), "--phrase-file", r.Path("kit.txt"), "--snapshot", id, "--target", target)
		})
	})
	for name, cache := range map[string]string{"upgraded": "cache", "without the cache": "empty"} {
		t.Run(name, func(t *testing.T) {
			r := unpackTenthRelease(t)
			r.startStore(tenthFolder, cache)
			r.Run(0, "check", "--read-data")
			r.wantNights(func(id, target string) { r.Run(0, "restore", id, "--target", target) })
		})
	}
}

const tenthFolder = "/srv/release-10"

type tenthRelease struct{ unpackedRelease }

func unpackTenthRelease(t *testing.T) tenthRelease {
	return tenthRelease{unpackRelease(t, "release-10.tar.zst", time.Date(2027, 1, 5, 17, 35, 0, 0, time.UTC))}
}

// wantNights compares the database of each snapshot with its SHA-256.
func (r tenthRelease) wantNights(restore func(id, target string)) {
	for id, want := range map[string]string{
		"44c4c3ca": "95dd6390b802f75fa6b28d4a9475d7548a43df8629dae8a954179e3d7e9ee5f3",
		"cdce84e1": "1f505e5407674cae9844700240121a5af9287b5e0924dbba2a418e5d63a50f8f",
		"7dcf10b1": "ef0ee241e0281a6f2c05e8a56e72843a9d1c864e0a9e11e9a3f32b9d508ae620",
	} {
		target := r.TempDir()
		restore(id, target)
		database := r.Read(filepath.Join(target, tenthFolder, "source", "shop.db"))
		if sum := fmt.Sprintf("%x", sha256.Sum256([]byte(database))); sum != want {
			r.Errorf("the database of %s has the hash %s", id, sum)
		}
	}
}
