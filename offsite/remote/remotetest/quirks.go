package remotetest

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"
)

// Quirk is a provider's habit, as its documents or its users report it. A copy must work in spite of each.
type Quirk struct {
	Provider string
	Locks    bool // the provider has S3's
	InHost   bool // its console shows the bucket in the host's name
	Front    Front
}

// Address returns that of a Server's bucket, as the provider's console shows it.
func (q Quirk) Address() string {
	if q.InHost {
		return "http://" + Bucket + "." + Host
	}
	return "http://" + Host + "/" + Bucket + "/shop"
}

// Quirks returns the habits of all known providers, for a Server's clock.
func Quirks(c *Clock) []Quirk {
	notImplemented := Refusal(http.StatusNotImplemented, "NotImplemented", "")
	tooMany := Refusal(http.StatusTooManyRequests, "TooManyRequests", "")
	givesIDs := When(IsUpload, Rewrite(func(h http.Header, body string) string { h.Set("X-Amz-Version-Id", rand.Text()); return body }))
	return []Quirk{
		{"AWS with KMS", true, false, Chain(When(firstShard(), LoseAnswer), changeETags(func(id, _ string) string { return fmt.Sprintf("%032s", id) }))},
		{"Backblaze B2", true, false, When(Every(7), Chain(WithHeader("Retry-After", "3"), Refusal(http.StatusServiceUnavailable, "SlowDown", "")))},
		{"Ceph with tenants", true, false, Replace("<Name>", "<Tenant>shop</Tenant><Name>", "<Size>", "<Type>Normal</Type><Size>")},
		{"Hetzner", true, true, When(Every(5), tooMany)},
		{"Scaleway", true, true, When(func(r *http.Request) bool { return !strings.Contains(r.Header.Get("Authorization"), "/fr-par/") },
			Chain(Replace("</Error>", "<Region>fr-par</Region></Error>"), Refusal(http.StatusBadRequest, "AuthorizationHeaderMalformed", "")))},
		{"OVH", true, false, When(firstRenewal(), Refusal(http.StatusForbidden, "AccessDenied", ""))},
		{"Storj", true, false, Chain(When(Beyond(100, c), tooMany), When(writtenThisSecond(c), tooMany))},
		{"Cloudflare R2", false, false, Chain(When(Asks("versions", "versionId", "retention", "object-lock"), notImplemented), givesIDs)},
		{"Garage", false, false, Chain(When(Asks("versions", "retention", "object-lock"), notImplemented), ignoreVersionID, givesIDs)},
		{"Google", false, false, Chain(When(Asks("retention", "object-lock"), Refusal(http.StatusBadRequest, "InvalidArgument", "")),
			When(Asks("versions"), Replace("ListVersionsResult", "ListBucketResult", "KeyMarker", "Marker", "VersionId", "Generation")))},
		{"Alibaba", false, false, Chain(onlyInHost("SecondLevelDomainForbidden"), When(Asks("versions", "retention"), notImplemented),
			changeETags(func(_, etag string) string { return strings.ToUpper(etag) }))},
		{"Tencent", true, false, onlyInHost("PathStyleDomainForbidden")},
		{"none of the newer headers", true, false, When(hasNewerHeader, notImplemented)},
		{"a bad line", true, false, Chain(When(Every(9), WebPage(http.StatusNotFound)), When(Every(11), WebPage(http.StatusOK)),
			When(IsDownload, When(Every(3), BreakOff)))},
	}
}

func onlyInHost(code string) Front {
	return When(func(r *http.Request) bool { return r.Host == Host }, Refusal(http.StatusForbidden, code, ""))
}

func ignoreVersionID(w http.ResponseWriter, r *http.Request, next http.Handler) {
	query := r.URL.Query()
	query.Del("versionId")
	r.URL.RawQuery = query.Encode()
	next.ServeHTTP(w, r)
}

var listedETag = regexp.MustCompile(`(?:<VersionId>(\w*)</VersionId>)?<ETag>"(\w+)"`)

func changeETags(change func(id, etag string) string) Front {
	return When(func(r *http.Request) bool { return !IsDownload(r) }, Rewrite(func(h http.Header, body string) string {
		if etag := strings.Trim(h.Get("ETag"), `"`); etag != "" {
			h.Set("ETag", change(h.Get("X-Amz-Version-Id"), etag))
		}
		return listedETag.ReplaceAllStringFunc(body, func(found string) string {
			m := listedETag.FindStringSubmatch(found)
			return strings.TrimSuffix(found, m[2]+`"`) + change(m[1], m[2]) + `"`
		})
	}))
}

func first(is func(*http.Request) bool) func(*http.Request) bool {
	seen := false
	return func(r *http.Request) bool {
		matches := !seen && is(r)
		seen = seen || matches
		return matches
	}
}

func firstShard() func(*http.Request) bool {
	return first(func(r *http.Request) bool { return IsUpload(r) && strings.Contains(r.URL.Path, "/shards/") })
}

func firstRenewal() func(*http.Request) bool {
	return first(func(r *http.Request) bool {
		return r.Method == http.MethodPut && !IsUpload(r) && strings.Contains(r.URL.Path, "/probe/")
	})
}

func writtenThisSecond(c *Clock) func(*http.Request) bool {
	next := map[string]time.Duration{}
	return func(r *http.Request) bool {
		early := IsUpload(r) && c.Elapsed() < next[r.URL.Path]
		if IsUpload(r) && !early {
			next[r.URL.Path] = c.Elapsed() + time.Second
		}
		return early
	}
}

func hasNewerHeader(r *http.Request) bool {
	has := strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING")
	for name := range r.Header {
		has = has || strings.Contains(name, "Checksum") || name == "X-Amz-Acl" || name == "X-Amz-Storage-Class"
	}
	return has
}
