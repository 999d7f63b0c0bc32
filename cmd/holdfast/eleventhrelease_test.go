//go:build slow

package main

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
)

// TestEleventhReleaseOpensWhole opens all that vault/testdata/release-11.md describes.
func TestEleventhReleaseOpensWhole(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Run("from the disk", func(t *testing.T) {
		r := unpackEleventhRelease(t)
		r.On("after the fire")
		r.wantDumps(func(id, target string) {
			r.Run(0, "recover", "--offline", "--from", r.Path("disk"), "--phrase-file", r.Path("kit.txt"), "--snapshot", id, "--target", target)
		})
	})
	for name, cache := range map[string]string{"upgraded": "cache", "without the cache": "empty"} {
		t.Run(name, func(t *testing.T) {
			r := unpackEleventhRelease(t)
			r.startStore(eleventhFolder, cache)
			r.Run(0, "check", "--read-data")
			r.wantDumps(func(id, target string) { r.Run(0, "restore", id, "--target", target) })
			r.wantKeyRefused()
		})
	}
}

const eleventhFolder = "/srv/release-11"

type eleventhRelease struct{ unpackedRelease }

func unpackEleventhRelease(t *testing.T) eleventhRelease {
	return eleventhRelease{unpackRelease(t, "release-11.tar.zst", time.Date(2027, 1, 9, 10, 32, 0, 0, time.UTC))}
}

// wantDumps compares the dumps of each snapshot with their SHA-256.
func (r eleventhRelease) wantDumps(restore func(id, target string)) {
	sums := []string{
		"de730e2bb32463f6ccc99539285883a85ce439acf893ac0caab10068326c9161",
		"ef6dfd6de62419ff8598b5e13a2889add1a072df22da956ccb4040adc6073865",
		"517ea257e9444d82fcd824ca541c028d16decc597c07b4a1859a8ddd840af43d",
	}
	for night, id := range []string{"31627afa", "09202b63", "2b079a26"} {
		target := r.TempDir()
		restore(id, target)
		for day, want := range sums[:night+1] {
			name := fmt.Sprintf("shop-2027-01-%02d.sql", 7+day)
			dump := r.Read(filepath.Join(target, eleventhFolder, "source", name))
			if sum := fmt.Sprintf("%x", sha256.Sum256([]byte(dump))); sum != want {
				r.Errorf("%s of %s has the hash %s", name, id, sum)
			}
		}
	}
}

// wantKeyRefused brings the old key file back, and takes the machine's own record away. So only the vault knows of the removal.
func (r eleventhRelease) wantKeyRefused() {
	folder := r.Path("till", "home", "vaults", "shop")
	r.Must(os.Remove(filepath.Join(folder, "revoked-keys")))
	r.Must(os.WriteFile(filepath.Join(folder, "s3-keys.toml"), []byte(r.Read(r.Path("keys-before.toml"))), 0o600))
	endpoint, stop := r.serve()
	defer stop()
	for name, want := range map[string]string{"platform": "200 OK order 1", "stolen": "403 Forbidden"} {
		key := aws.Credentials{AccessKeyID: name + "-id", SecretAccessKey: "secret-of-the-key-" + name}
		r.Has(r.request(key, http.MethodGet, endpoint+"/shops/order", ""), want)
	}
}
