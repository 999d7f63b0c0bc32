//go:build slow

package main

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
)

// TestFifthReleaseOpensWhole opens all that vault/testdata/release-5.md describes: with the cache that the
// release left, as after an upgrade, and without it.
func TestFifthReleaseOpensWhole(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	for name, cache := range map[string]string{"upgraded": "cache", "without the cache": "empty"} {
		t.Run(name, func(t *testing.T) {
			r := openFifthRelease(t, cache)
			r.wantHeldStates()
			r.undoOneKey()
			r.wantObjectsAndQuotas()
			r.Run(0, "restore", "7aed00c5", "--target", r.Path("back"))
			r.wantNumbered(r.Path("back", "srv", "release-5", "source"), 4, "scan %d\n")
			r.Run(0, "check", "--read-data")
		})
	}
}

type fifthRelease struct{ unpackedRelease }

func openFifthRelease(t *testing.T, cache string) fifthRelease {
	r := fifthRelease{unpackRelease(t, "release-5.tar.zst", time.Date(2026, 12, 31, 16, 5, 0, 0, time.UTC))}
	r.startStore("/srv/release-5", cache)
	return r
}

func (r fifthRelease) wantHeldStates() {
	const heldAt = "2026-12-31T16:03:29Z"
	holds, _ := r.Run(0, "hold", "list", "--json")
	r.Has(holds, "e87f5db9", "decfaacb", heldAt)
	if strings.Count(holds, `"until":"2034-01-01T00:00:00Z"`) != 2 {
		r.Errorf("the two holds do not last until 2034: %s", holds)
	}
	r.Run(0, "restore", "e87f5db9", "--target", r.Path("first"))
	r.wantNumbered(r.Path("first", "srv", "release-5", "source"), 3, "scan %d\n")
	r.Run(0, "restore", "--bucket", "shops", "--at", heldAt, "--target", r.Path("held"))
	for _, prefix := range []string{"1", "2"} {
		if got := r.Read(r.Path("held", prefix, "logo")); got != "logo "+prefix {
			r.Errorf("the held state has %q in %s/logo", got, prefix)
		}
	}
}

// undoOneKey finds the access key of each change, and takes back those of one key.
func (r fifthRelease) undoOneKey() {
	changes, _ := r.Run(0, "history", "--bucket", "shops", "--csv")
	r.Has(changes,
		"1/logo,replaced,7,2026-12-31T16:03:32.877Z,export-id,export",
		"2/logo,replaced,10,2026-12-31T16:03:32.909Z,platform-id,platform",
		"2/last,added,19,2026-12-31T16:03:34.115Z,platform-id,platform")
	r.Run(0, "bucket", "rewind", "shops", "--since", "2026-12-31T16:03:31Z", "--key", "export", "--yes")
}

func (r fifthRelease) wantObjectsAndQuotas() {
	key := aws.Credentials{AccessKeyID: "platform-id", SecretAccessKey: "secret-of-the-key-platform"}
	endpoint, stop := r.serve()
	defer stop()
	for name, content := range map[string]string{"1/logo": "logo 1", "2/logo": "new logo 2", "2/last": "only in an open log"} {
		r.Has(r.request(key, http.MethodGet, endpoint+"/shops/"+name, ""), "200 OK "+content)
	}
	for prefix, room := range map[string]int{"1": 100 - 6, "2": 200 - 29} {
		url := endpoint + "/shops/" + prefix + "/large"
		r.Has(r.request(key, http.MethodPut, url, strings.Repeat("x", room+1)), "QuotaExceeded")
		r.Has(r.request(key, http.MethodPut, url, strings.Repeat("x", room)), "200 OK")
	}
}
