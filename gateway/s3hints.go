package gateway

import (
	"fmt"
	"net/http"
	"sync"

	"holdfast/gateway/s3"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
)

// mostHints limits the hints of one start, so that clients cannot fill the log.
const mostHints = 32

// hints explains the failures that MinIO would have served, once for each bucket. It is safe for concurrent use.
type hints struct {
	warn      func(string)
	anonymous bool // the gateway serves requests without a key
	// allowACLs returns the advice that makes public ACLs count in a bucket.
	allowACLs func(bucket string) string

	mu    sync.Mutex
	given map[[2]string]bool // by topic and bucket
}

func (h *hints) explain(r s3.Record) {
	if r.RefusedOrigin != "" && h.isFirst("cors", r.Bucket) {
		h.warn(fmt.Sprintf("no CORS rule of bucket %s allows a request of the web page at %.100q, so browsers block it; "+
			"if that page is yours, add a rule with mc cors set, or aws s3api put-bucket-cors", r.Bucket, r.RefusedOrigin))
	}
	isPublished := r.Operation == "PutBucketPolicy" && r.Code == ""
	staysPrivate := isPublished && !h.anonymous
	if staysPrivate && h.isFirst("policy", r.Bucket) {
		h.warn(fmt.Sprintf("bucket %s stays private in spite of its new policy; to make it public, start the gateway with --anonymous", r.Bucket))
	}
	isIgnored := r.IgnoredACL && r.Status == http.StatusForbidden
	if isIgnored && h.isFirst("acl", r.Bucket) {
		h.warn(fmt.Sprintf("a read without a key was refused, because bucket %s ignores public ACLs, as every new bucket does; "+
			"if all that has such an ACL is meant to be public, %s", r.Bucket, h.allowACLs(r.Bucket)))
	}
	if r.LeadingSlash && h.isFirst("slash", r.Bucket) {
		h.warn(fmt.Sprintf("bucket %s has no key %.100q; MinIO drops a leading slash, and here it is part of the key; "+
			"if the objects came from MinIO, remove that slash in the application", r.Bucket, r.Key))
	}
}

func (c Config) allowACLs(bucket string) string {
	command := c.forWriter(remedy.Command{"bucket", "create", bucket, "--allow-public-acls"})
	return fmt.Sprintf("run%s: %v", prose.Mark(c.ReadOnly, " this where the gateway that writes runs"), command)
}

func (h *hints) isFirst(topic, bucket string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	key := [2]string{topic, bucket}
	if h.given[key] || len(h.given) >= mostHints {
		return false
	}
	if h.given == nil {
		h.given = map[[2]string]bool{}
	}
	h.given[key] = true
	return true
}
