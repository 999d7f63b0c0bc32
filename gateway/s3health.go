package gateway

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/s3"
)

// minioBucket is the bucket that MinIO's health addresses seem to name.
const minioBucket = "minio"

// withHealth answers load balancers. Below a bucket's host name, with a signature or with a query, the same paths name objects.
func (g *Gateway) withHealth(c s3.Config, next http.Handler) http.Handler {
	domains := slices.Clone(c.Domains)
	if c.External != nil {
		domains = append(domains, c.External.Hostname())
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isGood := g.healthAt(r.URL.Path)
		isForS3 := r.URL.RawQuery != "" || r.Header.Get("Authorization") != ""
		if isGood == nil || isForS3 || isBelow(r.Host, domains) || mayBeObject(c, r) {
			next.ServeHTTP(w, r)
			return
		}
		answerHealth(w, isGood(), "")
	})
}

// healthAt returns the check that a path asks for, or nil.
func (g *Gateway) healthAt(path string) func() bool {
	switch path {
	case "/_livez", "/minio/health/live":
		return func() bool { return !g.stopping.Load() }
	case "/_readyz", "/minio/health/ready", "/minio/health/cluster", "/minio/health/cluster/read":
		return func() bool { return g.Status().Ready }
	}
	return nil
}

// mayBeObject reports whether a request without a key for one of MinIO's addresses could be for something in a bucket of that name.
func mayBeObject(c s3.Config, r *http.Request) bool {
	key, inBucket := strings.CutPrefix(r.URL.Path, "/"+minioBucket+"/")
	if !inBucket {
		return false
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return true
	}
	return c.Anonymous && c.Store.View(r.Context(), func(v table.View) error {
		b, err := bucket.Open(v, minioBucket)
		if err == nil {
			_, err = b.Object(key, "")
		}
		return err
	}) == nil
}

func isBelow(host string, domains []string) bool {
	name := strings.ToLower((&url.URL{Host: host}).Hostname())
	return slices.ContainsFunc(domains, func(d string) bool { return strings.HasSuffix(name, "."+strings.ToLower(d)) })
}
