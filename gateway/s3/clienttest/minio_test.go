//go:build slow

package clienttest

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"holdfast/gateway/s3"
)

const adminClient = "User-Agent: MinIO (linux; amd64) madmin-go/3.0.70 mc/RELEASE"

func (g *gateway) advises(got answer, want string) {
	g.Helper()
	if !strings.Contains(got.body, want) {
		g.Errorf("the answer lacks %q: %s", want, got.body)
	}
}

func TestASetUpJobForMinIOIsToldWhatToDo(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	const refused = "501 NotImplemented"
	for _, c := range []struct{ method, call, outcome, advice string }{
		{"PUT", "v3/add-user?accessKey=app", refused, "holdfast s3 key add"},
		{"PUT", "v4/add-service-account", "404 NoSuchBucket", "holdfast s3 key add"},
		{"PUT", "v3/add-canned-policy?name=app", refused, "holdfast s3 key change"},
		{"POST", "v3/idp/builtin/policy/attach", "405 MethodNotAllowed", "holdfast s3 key change"},
		{"GET", "v3/list-users", "404 NoSuchBucket", "holdfast s3 key list"},
		{"DELETE", "v3/remove-user?accessKey=app", refused, "holdfast s3 key remove"},
		{"PUT", "v3/set-bucket-quota?bucket=shop", refused, "holdfast bucket quota"},
		{"PUT", "v3/set-config-kv", "404 NoSuchBucket", "holdfast serve s3 --help"},
		{"PUT", "v3/set-remote-target?bucket=shop", refused, "holdfast offsite add"},
		{"PUT", "v3/tier", "404 NoSuchBucket", "leave out tiers"},
		{"GET", "v3/info?metrics=false", "404 NoSuchBucket", "holdfast status"},
	} {
		line := c.method + " /minio/admin/" + c.call
		g.advises(g.want(refused, "owner", line, "", adminClient), c.advice)
		g.advises(g.want(c.outcome, "owner", line, ""), c.advice)
	}
	const upload = `{"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::shop/*"}}`
	g.advises(g.want(refused, "owner", "PUT /shop?policy", upload), "mc anonymous set download")
	g.advises(g.want(refused, "owner", "PUT /shop?notification", ""), "--access-log")
}

func TestAStrangerGetsNoAdviceOnTheAdminAPI(t *testing.T) {
	g := newGateway(t, false, s3.Config{Anonymous: true}, nil)
	for line, outcome := range map[string]string{
		"PUT /minio/admin/v3/add-user?accessKey=app":     "403 AccessDenied",
		"POST /minio/admin/v3/idp/builtin/policy/attach": "405 MethodNotAllowed",
	} {
		if got := g.want(outcome, "", line, "", adminClient).body; strings.Contains(got, "holdfast") {
			t.Errorf("%s: %s", line, got)
		}
	}
}

func TestABucketNamedMinioIsAnOrdinaryOne(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	const path = " /minio/admin/v3/add-service-account"
	g.want("200", "owner", "PUT /minio", "")
	g.want("501 NotImplemented", "owner", "PUT"+path, "a secret", adminClient)
	g.want("404 NoSuchKey", "owner", "GET"+path, "")
	g.want("200", "owner", "PUT"+path, "content", "User-Agent: MinIO (linux; amd64) minio-go/v7.0.90 mc/RELEASE")
	if got := g.want("200", "owner", "GET"+path, "").body; got != "content" {
		t.Errorf("the object has %q", got)
	}
}

func TestTheHeadersInAnUploadLinkAreHonouredOrRefused(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	upload := func(outcome, body, name, value string) {
		t.Helper()
		link, err := g.minio().Presign(t.Context(), "PUT", "shop", "a", time.Hour, url.Values{name: {value}})
		g.must(err)
		g.want(outcome, "", "PUT "+link.RequestURI(), body)
	}
	const sumOfHello = "XUFAKrxLKna5cZ2REBfFkg=="
	upload("200", "hello", "Content-MD5", sumOfHello)
	upload("200", "hello", "Content-Type", "image/png")
	upload("400 BadDigest", "other", "Content-MD5", sumOfHello)
	upload("412 PreconditionFailed", "other", "If-None-Match", "*")
	upload("501 NotImplemented", "other", "If-Unmodified-Since", "Sat, 29 Oct 1994 19:43:31 GMT")
	upload("501 NotImplemented", "other", "Content-Range", "bytes 0-4/9")
	if got := g.want("200", "owner", "GET /shop/a", ""); got.body != "hello" || got.Get("Content-Type") != "image/png" {
		t.Errorf("the object is %+v", got)
	}
}
