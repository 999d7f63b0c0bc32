//go:build slow

package main

import (
	"encoding/csv"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
)

// TestFourthReleaseOpensWhole opens all that vault/testdata/release-4.md describes: with the cache that the
// release left, as after an upgrade, and without it.
func TestFourthReleaseOpensWhole(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	for name, cache := range map[string]string{"upgraded": "cache", "without the cache": "empty"} {
		t.Run(name, func(t *testing.T) {
			r := openFourthRelease(t, cache)
			r.wantSnapshot()
			r.wantOneMerchant()
			r.wantKeysAndQuota()
			r.wantOpenLosses()
			r.Run(0, "check", "--read-data")
		})
	}
}

type fourthRelease struct{ unpackedRelease }

func openFourthRelease(t *testing.T, cache string) fourthRelease {
	r := fourthRelease{unpackRelease(t, "release-4.tar.zst", time.Date(2026, 12, 30, 23, 23, 0, 0, time.UTC))}
	r.startNetwork(cache)
	return r
}

func (r fourthRelease) wantSnapshot() {
	r.Run(0, "restore", "eb3b6390", "--target", r.Path("back"))
	source := r.Path("back", "srv", "release-4", "source")
	r.Has(r.Read(source+"/shop.db"), "SQLite format 3", "an order in the journal")
	r.wantNumbered(source+"/scans", 20, "scan %d\n")
}

// wantOpenLosses ends both losses by the commands that the release advised.
func (r fourthRelease) wantOpenLosses() {
	open, _ := r.Run(0, "loss", "list", "--json")
	r.Has(open, `"sudden_loss"`, "eb3b6390", `"bucket_loss"`, "2026-12-30T23:21:10Z")
	r.Run(0, "loss", "accept", "eb3b6390")
	r.Run(0, "bucket", "rewind", "archive", "--to", "2026-12-30T23:21:10Z", "--yes")
	if open, _ = r.Run(0, "loss", "list", "--json"); strings.Contains(open, `"loss"`) {
		r.Errorf("still open: %s", open)
	}
	r.Run(0, "restore", "--bucket", "archive", "--target", r.Path("archive"))
	r.wantNumbered(r.Path("archive"), 12, "invoice %d")
}

// wantOneMerchant reads only some key ranges of the release's runs.
func (r fourthRelease) wantOneMerchant() {
	all, _ := r.Run(0, "bucket", "du", "shops", "--json")
	one, _ := r.Run(0, "bucket", "du", "shops/2/", "--json")
	r.Has(one, `"objects":1,`)
	r.Has(all, one)
	logo, _ := r.Run(0, "dump", "--bucket", "shops", "2/logo", "--at", "2026-12-30T23:21:30Z")
	r.Has(logo, "logo 2")
}

func (r fourthRelease) wantKeysAndQuota() {
	rows, err := csv.NewReader(strings.NewReader(r.Read(r.Path("derived.csv")))).ReadAll()
	r.Must(err)
	valid := aws.Credentials{AccessKeyID: rows[1][1], SecretAccessKey: rows[1][2]}
	revoked := aws.Credentials{AccessKeyID: rows[2][1], SecretAccessKey: rows[2][2]}
	endpoint, stop := r.serve()
	defer stop()
	r.Has(r.request(valid, http.MethodGet, endpoint+"/shops/1/logo", ""), "200 OK logo 1")
	r.Has(r.request(revoked, http.MethodGet, endpoint+"/shops/2/logo", ""), "403 Forbidden")
	r.Has(r.request(valid, http.MethodPut, endpoint+"/shops/1/large", strings.Repeat("x", 89)), "QuotaExceeded")
}
