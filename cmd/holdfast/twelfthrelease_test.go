//go:build slow

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
)

// TestTwelfthReleaseOpensWhole opens all that vault/testdata/release-12.md describes.
func TestTwelfthReleaseOpensWhole(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Run("from the disks", func(t *testing.T) {
		r := unpackTwelfthRelease(t)
		r.On("after the fire")
		volumes, err := filepath.Glob(r.Path("net", "nodes", "*", "volume"))
		r.Must(err)
		r.wantScans(func(id, target string) {
			r.Run(0, append([]string{"recover", "--offline", "--phrase-file", r.Path("kit.txt"), "--snapshot", id, "--target", target, "--from"}, volumes...)...)
		})
	})
	for name, cache := range map[string]string{"upgraded": "cache", "without the cache": "empty"} {
		t.Run(name, func(t *testing.T) {
			r := unpackTwelfthRelease(t)
			r.startNetwork(cache)
			rules, _ := r.Run(0, "vault", "show", "--json")
			r.Has(rules, `"charter_version":3`, `"charter":3`, `"name":"toys"`, `"absent_after_seconds":60`)
			r.wantScans(func(id, target string) { r.Run(0, "restore", id, "--target", target) })
			r.Run(0, "backup", r.Path("net", "network.json"))
			r.Run(0, "repair") // florist has missed the last backup
			r.Run(0, "check", "--read-data")

			r.On("after the fire")
			newcomer := strings.Fields(r.Read(r.Path("net", "bootstrap")))[4]
			r.Run(0, "recover", "--phrase-file", r.Path("kit.txt"), "--bootstrap", newcomer)
			r.wantScans(func(id, target string) { r.Run(0, "restore", id, "--target", target) })
		})
	}
}

type twelfthRelease struct{ unpackedRelease }

func unpackTwelfthRelease(t *testing.T) twelfthRelease {
	return twelfthRelease{unpackRelease(t, "release-12.tar.zst", time.Date(2027, 1, 10, 10, 9, 50, 0, time.UTC))}
}

// wantScans reads the snapshot from before the change of members, and the two from after it.
func (r twelfthRelease) wantScans(restore func(id, target string)) {
	for id, count := range map[string]int{"97e73124": 3, "0c86ca6d": 4, "1d484c46": 5} {
		target := r.TempDir()
		restore(id, target)
		source := filepath.Join(target, "srv", "release-12", "source")
		r.wantNumbered(source, count, "scan %d\n")
		if files, err := os.ReadDir(source); len(files) != count {
			r.Errorf("%s has %d files: %v", id, len(files), err)
		}
	}
}
