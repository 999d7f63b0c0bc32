//go:build slow

package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
)

// TestSixthReleaseOpensWhole opens all that vault/testdata/release-6.md describes.
func TestSixthReleaseOpensWhole(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Run("the copy alone", func(t *testing.T) { unpackSixthRelease(t).wantWholeCopy() })
	for name, cache := range map[string]string{"upgraded": "cache", "without the cache": "empty"} {
		t.Run(name, func(t *testing.T) {
			r := unpackSixthRelease(t)
			r.startStore(sixthFolder, cache)
			r.wantStoreWithoutMistake()

			r.Run(0, "offsite", "run", r.Path("usb", "copy"), "--read-all")
			if parity, _ := filepath.Glob(r.Path("usb", "copy", "spare", "parity", "*", "*", "*")); len(parity) == 0 {
				t.Error("the copy has gained no parity")
			}
			r.wantStoreWithoutMistake()
			r.wantWholeCopy()
		})
	}
}

const (
	sixthFolder  = "/srv/release-6"
	sixthMistake = "11481553"
)

type sixthRelease struct{ unpackedRelease }

func unpackSixthRelease(t *testing.T) sixthRelease {
	r := sixthRelease{unpackRelease(t, "release-6.tar.zst", time.Date(2027, 1, 2, 1, 51, 0, 0, time.UTC))}
	record := r.Path("till", "home", "offsite", "shop", "543f95e08eb4fd15c8f597c3efc82691.json")
	r.Must(os.WriteFile(record, []byte(strings.ReplaceAll(r.Read(record), sixthFolder, filepath.ToSlash(r.Dir))), 0o600))
	return r
}

func (r sixthRelease) wantStoreWithoutMistake() {
	if listed, _ := r.Run(0, "snapshots"); strings.Contains(listed, sixthMistake) {
		r.Errorf("the deleted snapshot is listed:\n%s", listed)
	}
	for id, scans := range map[string]int{"081e756d": 3, "9a156a61": 4} {
		target := r.TempDir()
		r.Run(0, "restore", id, "--target", target)
		r.wantNumbered(filepath.Join(target, sixthFolder, "source"), scans, "scan %d\n")
	}
	target := r.TempDir()
	r.Run(0, "restore", "--bucket", "shops", "--target", target)
	r.wantText(filepath.Join(target, "1", "logo"), "logo 1")
	r.Run(0, "check", "--read-data")
}

// wantWholeCopy recovers on an empty machine. The copy still has what the store has deleted early.
func (r sixthRelease) wantWholeCopy() {
	r.On("after the fire")
	r.Run(0, "offsite", "check", r.Path("usb", "copy"), "--overdue-after", "100000d")
	recovered := func(what ...string) string {
		target := r.TempDir()
		r.Run(0, slices.Concat([]string{"recover", "--phrase-file", r.Path("kit.txt"), "--offsite", r.Path("usb", "copy"), "--target", target}, what)...)
		return target
	}
	r.wantNumbered(filepath.Join(recovered("--snapshot", "9a156a61"), sixthFolder, "source"), 4, "scan %d\n")
	r.wantText(filepath.Join(recovered("--snapshot", sixthMistake), sixthFolder, "mistake", "secret"), "stored by mistake\n")
	r.wantText(filepath.Join(recovered("--bucket", "shops"), "1", "logo"), "logo 1")
}

func (r sixthRelease) wantText(path, want string) {
	if got := r.Read(path); got != want {
		r.Errorf("%s has %q, and not %q", path, got, want)
	}
}
