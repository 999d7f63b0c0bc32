//go:build slow

package main

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
)

// TestEighthReleaseOpensWhole opens all that vault/testdata/release-8.md describes.
func TestEighthReleaseOpensWhole(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Run("the branches and the mark", func(t *testing.T) {
		r := unpackEighthRelease(t)
		fromCopy := []string{"--offsite", r.Path("usb", "copy")}
		target, said := r.recovered(fromCopy, "--snapshot", "4edd8684")
		r.wantNumbered(filepath.Join(target, eighthFolder, "source"), 3, "scan %d\n")
		r.Has(said, eighthMark, "branch 4edd8684 (taken)", "branch 360c04b5")
		target, _ = r.recovered(fromCopy, "--branch", "360c04b5")
		r.wantNumbered(filepath.Join(target, "vm", eighthFolder, "source"), 4, "scan %d\n")
	})
	for _, disk := range []string{"a", "b"} {
		t.Run("the logs on disk "+disk, func(t *testing.T) {
			r := unpackEighthRelease(t)
			target, _ := r.recovered([]string{"--offline", "--from", r.Path(disk)}, "--bucket", "shops")
			r.wantObjects(target)
		})
	}
	for name, cache := range map[string]string{"upgraded": "cache", "without the cache": "empty"} {
		t.Run(name, func(t *testing.T) {
			r := unpackEighthRelease(t)
			r.startStore(eighthFolder, cache)
			r.wantServedLogs()
			r.Run(0, "offsite", "run", r.Path("usb", "copy"), "--other-branch", "keep", "--phrase-file", r.Path("kit.txt"))
			r.Run(0, "check", "--read-data")
			_, said := r.Run(0, "restore", "4edd8684", "--target", r.TempDir())
			r.Has(said, eighthMark)
			target, _ := r.recovered([]string{"--offsite", r.Path("usb", "copy")}, "--bucket", "shops")
			r.wantObjects(target)
		})
	}
}

const (
	eighthFolder = "/srv/release-8"
	eighthMark   = "may mix earlier and later files: " + eighthFolder + "/source/logs"
	eighthFilm   = "1a62bfe527e88205e1f8e9aabc924626b0ecf960c5253e46c61e09e60dacf2cc" // SHA-256
)

type eighthRelease struct{ unpackedRelease }

func unpackEighthRelease(t *testing.T) eighthRelease {
	r := eighthRelease{unpackRelease(t, "release-8.tar.zst", time.Date(2027, 1, 3, 11, 50, 0, 0, time.UTC))}
	record := r.Path("till", "home", "offsite", "shop", "31497b59b456b9c73e1fc16fedb5268c.json")
	r.Must(os.WriteFile(record, []byte(strings.ReplaceAll(r.Read(record), eighthFolder, filepath.ToSlash(r.Dir))), 0o600))
	return r
}

// recovered recovers on an empty machine, and returns the target and the messages.
func (r eighthRelease) recovered(from []string, what ...string) (target, said string) {
	r.On("after the fire")
	target = r.TempDir()
	out, said := r.Run(0, slices.Concat([]string{"recover", "--phrase-file", r.Path("kit.txt"), "--target", target}, from, what)...)
	return target, out + said
}

func (r eighthRelease) wantObjects(dir string) {
	r.wantFilm(r.Read(filepath.Join(dir, "film")))
	r.wantNumbered(filepath.Join(dir, "orders"), 3, "order %d\n")
}

func (r eighthRelease) wantFilm(content string) {
	if sum := fmt.Sprintf("%x", sha256.Sum256([]byte(content))); sum != eighthFilm {
		r.Errorf("the film has %d bytes and the hash %s", len(content), sum)
	}
}

func (r eighthRelease) wantServedLogs() {
	key := aws.Credentials{AccessKeyID: "platform-id", SecretAccessKey: "secret-of-the-key-platform"}
	endpoint, stop := r.serve()
	defer stop()
	r.wantFilm(strings.TrimPrefix(r.request(key, http.MethodGet, endpoint+"/shops/film", ""), "200 OK "))
	r.Has(r.request(key, http.MethodGet, endpoint+"/shops/orders/3", ""), "200 OK order 3")
}
