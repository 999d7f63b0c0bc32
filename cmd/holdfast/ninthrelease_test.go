//go:build slow

package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
)

// TestNinthReleaseOpensWhole opens all that vault/testdata/release-9.md describes.
func TestNinthReleaseOpensWhole(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Run("the unfinished copy", func(t *testing.T) {
		r := unpackNinthRelease(t)
		source, said := r.recoveredFromCopy(3)
		r.Has(said, "the first upload to this copy has not finished", "c86f15a1")
		r.wantNumbered(source, 20, "scan %d\n")
	})
	for name, cache := range map[string]string{"upgraded": "cache", "without the cache": "empty"} {
		t.Run(name, func(t *testing.T) {
			r := unpackNinthRelease(t)
			r.startNetwork(cache)
			r.wantEvictions()
			r.wantIgnoredFileSpared()
			if open, _ := r.Run(0, "loss", "list", "--json"); strings.Contains(open, `"loss"`) {
				r.Errorf("the loss that had ended is open: %s", open)
			}
			r.Run(0, "offsite", "run")
			source, _ := r.recoveredFromCopy(0)
			r.wantFilm(source)
		})
	}
}

const (
	ninthFolder = "/srv/release-9"
	ninthFilm   = "74653a31f9c1530473229c8cfcf3a87c10d6025c8b4852f880bb9a887cabd4c3" // SHA-256
)

type ninthRelease struct{ unpackedRelease }

func unpackNinthRelease(t *testing.T) ninthRelease {
	r := ninthRelease{unpackRelease(t, "release-9.tar.zst", time.Date(2027, 1, 4, 16, 20, 0, 0, time.UTC))}
	record := r.Path("till", "home", "offsite", "shop", "d5e208c915132703e7fd9580e75347ab.json")
	r.Must(os.WriteFile(record, []byte(strings.ReplaceAll(r.Read(record), ninthFolder, filepath.ToSlash(r.Dir))), 0o600))
	return r
}

// recoveredFromCopy recovers on an empty machine, and returns the restored source and the messages.
func (r ninthRelease) recoveredFromCopy(code int) (source, said string) {
	r.On("after the fire")
	target := r.TempDir()
	out, said := r.Run(code, "recover", "--phrase-file", r.Path("kit.txt"), "--target", target, "--offsite", r.Path("usb", "copy"))
	return filepath.Join(target, "vm", ninthFolder, "source"), out + said
}

func (r ninthRelease) wantEvictions() {
	for node, parts := range map[string][]string{
		"node-1": {`"stage":"trash"`},
		"node-2": {`"stage":"notice"`},
		"node-3": {`"operator":"op-1","stage":"evicted"`, `"operator":"op-2","stage":"notice"`},
	} {
		listed, _ := r.Run(0, "node", "evict", "--json", "--dir", r.Path("net", "nodes", node))
		r.Has(listed, parts...)
	}
}

func (r ninthRelease) wantIgnoredFileSpared() {
	source := r.Path("back", ninthFolder, "source")
	r.Must(os.MkdirAll(source, 0o700))
	for _, name := range []string{"ignored.tmp", "stray"} {
		r.Must(os.WriteFile(filepath.Join(source, name), []byte(name), 0o600))
	}
	r.Run(0, "restore", "cdd61b7e", "--target", r.Path("back"), "--delete")
	r.wantFilm(source)
	r.Has(r.Read(filepath.Join(source, "ignored.tmp")), "ignored")
	if _, err := os.Stat(filepath.Join(source, "stray")); !os.IsNotExist(err) {
		r.Errorf("a file that no ignore file names was not deleted: %v", err)
	}
}

func (r ninthRelease) wantFilm(source string) {
	if sum := fmt.Sprintf("%x", sha256.Sum256([]byte(r.Read(filepath.Join(source, "film"))))); sum != ninthFilm {
		r.Errorf("the film has the hash %s", sum)
	}
}
