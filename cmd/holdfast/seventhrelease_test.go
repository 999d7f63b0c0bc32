//go:build slow

package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/recovery/settings"
	"holdfast/vault"
	"holdfast/vault/local"
)

// TestSeventhReleaseOpensWhole opens all that vault/testdata/release-7.md describes.
func TestSeventhReleaseOpensWhole(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Run("the friend's folder", func(t *testing.T) {
		r := unpackSeventhRelease(t)
		r.wantKeptSpace()
		r.wantWholeCopy(r.Path("big"))
	})
	t.Run("the spares", func(t *testing.T) {
		r := unpackSeventhRelease(t)
		r.damageEveryShard()
		r.wantWholeCopy(r.Path("usb", "copy"))
	})
	for name, cache := range map[string]string{"upgraded": "cache", "without the cache": "empty"} {
		t.Run(name, func(t *testing.T) {
			r := unpackSeventhRelease(t)
			r.startStore(seventhFolder, cache)
			r.wantSettings(cache)
			r.wantOpenLog()
			r.Run(0, "check", "--read-data")
			r.Run(0, "offsite", "run", r.Path("usb", "copy"), "--read-all")
			objects := r.wantWholeCopy(r.Path("usb", "copy"))
			r.Has(r.Read(filepath.Join(objects, "1", "last")), "only in an open log")
		})
	}
}

const seventhFolder = "/srv/release-7"

type seventhRelease struct{ unpackedRelease }

func unpackSeventhRelease(t *testing.T) seventhRelease {
	r := seventhRelease{unpackRelease(t, "release-7.tar.zst", time.Date(2027, 1, 2, 19, 7, 0, 0, time.UTC))}
	for _, record := range []string{"ben/keep/settings.json", "till/home/offsite/shop/e55243da2678a67e4f58836575ef2ec2.json"} {
		moved := strings.ReplaceAll(r.Read(r.Path(record)), seventhFolder, filepath.ToSlash(r.Dir))
		r.Must(os.WriteFile(r.Path(record), []byte(moved), 0o600))
	}
	return r
}

// wantKeptSpace is the friend's own view.
func (r seventhRelease) wantKeptSpace() {
	r.On("friend")
	r.Setenv(cli.EnvHome, r.Path("ben"))
	shown, _ := r.Run(8, "offsite", "keep", "--check")
	r.Has(shown, "the service does not run", "anna: ", "checked at ", "locked until ")
}

func (r seventhRelease) damageEveryShard() {
	shards, err := filepath.Glob(r.Path("usb", "copy", "shards", "*", "*", "*", "*"))
	if err != nil || len(shards) != 24 {
		r.Fatalf("%d shards: %v", len(shards), err)
	}
	for _, path := range shards {
		content := []byte(r.Read(path))
		content[len(content)/2] ^= 0xff
		r.Must(os.Remove(path))
		r.Must(os.WriteFile(path, content, 0o600))
	}
}

// wantWholeCopy recovers on an empty machine, and returns the folder with the bucket's objects.
func (r seventhRelease) wantWholeCopy(folder string) string {
	r.On("after the fire")
	recovered := func(what ...string) string {
		target := r.TempDir()
		r.Run(0, slices.Concat([]string{"recover", "--phrase-file", r.Path("kit.txt"), "--offsite", folder, "--target", target}, what)...)
		return target
	}
	for id, scans := range map[string]int{"dd5fa245": 3, "8c3999e0": 4} {
		r.wantNumbered(filepath.Join(recovered("--snapshot", id), seventhFolder, "source"), scans, "scan %d\n")
	}
	objects := recovered("--bucket", "shops")
	r.Has(r.Read(filepath.Join(objects, "1", "logo")), "logo 1")
	return objects
}

// wantSettings reads what a new machine would be offered.
func (r seventhRelease) wantSettings(cache string) {
	home := local.Home{Dir: r.Path("till", "home"), Cache: r.Path("till", cache)}
	r.Run(0, "snapshots")
	s, err := vault.Open(r.Context(), home, "shop", local.Options{Now: r.now})
	r.Must(err)
	defer s.Close()
	machines, err := settings.Read(r.Context(), s.Catalog, time.Time{})
	if err != nil || len(machines) != 1 || machines[0].Drafted {
		r.Fatalf("the settings are %+v: %v", machines, err)
	}
	r.Has(fmt.Sprint(machines[0].Jobs), seventhFolder+"/source", "*.part", "90d")
	r.Has(fmt.Sprint(machines[0].Copies), "@127.83.7.1:4820")
	r.Has(fmt.Sprint(machines[0].AccessKeys), "platform", "all:shops")
}

func (r seventhRelease) wantOpenLog() {
	key := aws.Credentials{AccessKeyID: "platform-id", SecretAccessKey: "secret-of-the-key-platform"}
	endpoint, stop := r.serve()
	defer stop()
	r.Has(r.request(key, http.MethodGet, endpoint+"/shops/1/last", ""), "200 OK only in an open log")
}
