//go:build slow

package clienttest

import (
	"encoding/binary"
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/minio/minio-go/v7/pkg/policy"

	"holdfast/bucket/accesskeys"
	"holdfast/gateway/s3"
	"holdfast/internal/dev/effort"
	"holdfast/internal/webpage/pagetest"
)

// anonymousPolicy returns what mc anonymous set writes for a prefix of the bucket shop.
func (g *gateway) anonymousPolicy(access policy.BucketPolicy, prefix string) string {
	text, err := json.Marshal(policy.BucketAccessPolicy{Version: "2012-10-17", Statements: policy.SetPolicy(nil, access, "shop", prefix)})
	g.must(err)
	return string(text)
}

func TestAGrantToTheBucketsOwnerAddsNothing(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, map[string]string{"app": "all:shop", "partner": "read:shop/public/"})
	g.want("200", "app", "PUT /shop/canned", "", "X-Amz-Acl: bucket-owner-full-control")
	g.want("200", "app", "PUT /shop/named", "", "X-Amz-Grant-Full-Control: id=owner, id=partner")
	g.want("200", "owner", "GET /shop/canned", "")
	g.want("200", "partner", "GET /shop/named", "")
	for _, rights := range [][]accesskeys.Right{nil, {{Actions: accesskeys.Read, Bucket: "shop", Prefix: "public/"}}} {
		reduced, err := accesskeys.NewSet(accesskeys.Key{Name: "owner", ID: "owner", Secret: secret, Rights: rights})
		g.must(err)
		later := &gateway{T: t, Server: httptest.NewServer(s3.New(s3.Config{Store: g.store, Keys: func() *accesskeys.Set { return reduced }}))}
		t.Cleanup(later.Close)
		for _, object := range []string{"/shop/canned", "/shop/named"} {
			for _, line := range []string{"GET %", "GET %?acl", "GET %?tagging", "GET %?attributes", "DELETE %?tagging", "DELETE %"} {
				later.want(forbidden, "owner", strings.Replace(line, "%", object, 1), "")
			}
			later.want(forbidden, "owner", "PUT "+object+"?acl", "", "X-Amz-Acl: public-read")
		}
	}
}

func TestAPolicyOpensOnlyWhatItNames(t *testing.T) {
	for allowed, open := range map[bool]string{false: forbidden, true: "200"} {
		g := newGateway(t, false, s3.Config{Anonymous: allowed}, map[string]string{"app": "write:shop/app/"})
		g.want("200", "owner", "PUT /shop?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
		old := g.want("200", "owner", "PUT /shop/public/a", "old").Get("X-Amz-Version-Id")
		g.want("200", "owner", "PUT /shop/public/a", "new", "X-Amz-Tagging: cost=5")
		g.want("200", "owner", "PUT /shop/secret", "")
		text := g.anonymousPolicy(policy.BucketPolicyReadOnly, "public/")
		g.want(forbidden, "app", "PUT /shop?policy", text)
		g.want("204", "owner", "PUT /shop?policy", text)
		for _, user := range []string{"", "app", "other"} {
			for _, line := range []string{"GET /shop/public/a", "GET /shop?prefix=public/", "GET /shop?list-type=2&prefix=public/sub/"} {
				g.want(open, user, line, "")
			}
			for _, line := range []string{
				"GET /shop/secret", "GET /shop/missing", "GET /shop/public", "GET /shop", "GET /shop?prefix=publi", "GET /shop/public/a?versionId=" + old,
				"GET /shop?versions&prefix=public/", "GET /shop?uploads&prefix=public/", "GET /shop/public/a?acl", "GET /shop/public/a?tagging",
				"PUT /shop/public/a", "DELETE /shop/public/a", "GET /shop?policy", "GET /shop?policyStatus", "DELETE /shop?policy",
			} {
				g.want(forbidden, user, line, "")
			}
		}
		g.want(open, "", "GET /shop?location", "")
		g.want(open, "app", "PUT /shop/app/copy", "", "X-Amz-Copy-Source: shop/public/a")
		if allowed && strings.Contains(g.want("200", "owner", "GET /shop/app/copy?tagging", "").body, "cost") {
			t.Error("a copy gives away the tags of a public object")
		}
		g.want(forbidden, "app", "PUT /shop/app/copy", "", "X-Amz-Copy-Source: shop/public/a?versionId="+old)
		g.want(forbidden, "app", "PUT /shop/public/copy", "", "X-Amz-Copy-Source: shop/public/a")
	}
}

func TestThePolicyOfABucketChanges(t *testing.T) {
	const absent = "404 NoSuchBucketPolicy"
	g := newGateway(t, false, s3.Config{Anonymous: true}, nil)
	block := func(flag string) {
		g.want("200", "owner", "PUT /shop?publicAccessBlock", "<PublicAccessBlockConfiguration><"+flag+">true</"+flag+"></PublicAccessBlockConfiguration>")
	}
	text := g.anonymousPolicy(policy.BucketPolicyReadOnly, "")
	g.want("200", "owner", "PUT /shop/a", "")
	g.want(absent, "owner", "GET /shop?policy", "")
	g.want(absent, "owner", "GET /shop?policyStatus", "")
	g.must(g.minio().SetBucketPolicy(t.Context(), "shop", text))
	g.want("501 NotImplemented", "owner", "PUT /shop?policy", g.anonymousPolicy(policy.BucketPolicyReadWrite, ""))
	if got := g.want("200", "owner", "GET /shop?policy", "").body + g.want("200", "owner", "GET /shop?policyStatus", "").body; !strings.HasPrefix(got, text) ||
		!strings.Contains(got, "<IsPublic>true<") {
		t.Errorf("the policy and its status are %s", got)
	}
	g.want("404 NoSuchKey", "", "GET /shop/missing", "")
	block("RestrictPublicBuckets")
	g.want(forbidden, "", "GET /shop/a", "")
	g.want(forbidden, "other", "GET /shop", "")
	block("BlockPublicPolicy")
	g.want(forbidden, "", "GET /shop/a", "") // a request that blocks lifts no restriction
	g.want("204", "owner", "DELETE /shop?publicAccessBlock", "")
	block("BlockPublicPolicy")
	g.want("200", "", "GET /shop/a", "")
	g.want(forbidden, "owner", "PUT /shop?policy", text)
	g.want("204", "owner", "DELETE /shop?policy", "")
	g.want(forbidden, "", "GET /shop/a", "")

	g.want("204", "owner", "DELETE /shop?publicAccessBlock", "")
	g.want("204", "owner", "PUT /shop?policy", text)
	g.want("204", "owner", "DELETE /shop/a", "")
	g.want("204", "owner", "DELETE /shop", "")
	g.want("200", "other", "PUT /shop", "")
	g.want(absent, "other", "GET /shop?policy", "")
}

func TestHintsAreIgnored(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	g.want("200", "owner", "PUT /shop/a", "content")
	for line, hints := range map[string]string{
		"GET /shop/a?":           "1699 v v=2 a1b2c3 _=5 =",
		"GET /shop?list-type=2&": "metadata=true 1699 _=5 t=5",
		"GET /shop?versions&":    "metadata=true",
		"GET /shop?versioning&":  "withUpdatedAt=true",
	} {
		for hint := range strings.FieldsSeq(hints) {
			if got := g.want("200", "owner", line+hint, "").body; got != g.want("200", "owner", line, "").body {
				t.Errorf("%s changes the answer to %s: %s", hint, line, got)
			}
		}
	}
	for _, line := range []string{"GET /shop/a?uploads", "GET /shop/a?restore", "GET /shop?prefx=b", "GET /shop?events=all", "DELETE /shop/a?1699", "DELETE /shop?metadata"} {
		g.want("501 NotImplemented", "owner", line, "")
	}
}

func TestEncryptionAndStorageClassAreEchoed(t *testing.T) {
	const encrypted, reduced = "X-Amz-Server-Side-Encryption: AES256", "X-Amz-Storage-Class: REDUCED_REDUNDANCY"
	g := newGateway(t, false, s3.Config{}, nil)
	echoes := func(a answer, class string) {
		t.Helper()
		if a.Get("X-Amz-Server-Side-Encryption") != "AES256" || a.Get("X-Amz-Storage-Class") != class {
			t.Errorf("want the class %q: %v", class, a.Header)
		}
	}
	echoes(g.want("200", "owner", "PUT /shop/a", "", encrypted, reduced), "REDUCED_REDUNDANCY")
	echoes(g.want("200", "owner", "POST /shop/b?uploads", "", encrypted, reduced), "REDUCED_REDUNDANCY")
	echoes(g.want("200", "owner", "HEAD /shop/a", ""), "REDUCED_REDUNDANCY")
	for _, line := range []string{"GET /shop", "GET /shop?uploads"} {
		if got := g.want("200", "owner", line, "").body; !strings.Contains(got, "<StorageClass>REDUCED_REDUNDANCY<") {
			t.Errorf("%s: %s", line, got)
		}
	}
	g.want("200", "owner", "PUT /shop/a", "", "X-Amz-Copy-Source: shop/a", encrypted)
	echoes(g.want("200", "owner", "GET /shop/a", ""), "")
	g.want("200", "owner", "PUT /shop/a", "", "X-Amz-Copy-Source: shop/a", reduced)
	echoes(g.want("200", "owner", "GET /shop/a", ""), "REDUCED_REDUNDANCY")

	g.want("204", "owner", "DELETE /shop?encryption", "")
	config := g.want("200", "owner", "GET /shop?encryption", "").body
	g.want("200", "owner", "PUT /shop?encryption", config)
	g.want("501 NotImplemented", "owner", "PUT /shop?encryption", strings.Replace(config, "AES256", "aws:kms", 1))
	blocking := func(kind string) string {
		return strings.Replace(config, "</Rule>", "<BlockedEncryptionTypes><EncryptionType>"+kind+"</EncryptionType></BlockedEncryptionTypes></Rule>", 1)
	}
	g.want("200", "owner", "PUT /shop?encryption", blocking("SSE-C"))
	g.want("501 NotImplemented", "owner", "PUT /shop?encryption", blocking("NONE"))
	g.want("501 NotImplemented", "owner", "PUT /shop/a", "", "X-Amz-Server-Side-Encryption-Customer-Algorithm: AES256")
}

// silence returns a WAV file of one second.
func silence() string {
	le := binary.LittleEndian
	b := append(le.AppendUint32([]byte("RIFF"), 36+8000), "WAVEfmt \x10\x00\x00\x00\x01\x00\x01\x00"...)
	b = append(le.AppendUint32(le.AppendUint32(b, 8000), 8000), "\x01\x00\x08\x00data"...)
	return string(le.AppendUint32(b, 8000)) + strings.Repeat("\x80", 8000)
}

func TestOnlyMediaHaveNoSandbox(t *testing.T) {
	const media = "script-src 'none'; object-src 'none'"
	g := newGateway(t, false, s3.Config{}, nil)
	for kind, want := range map[string]string{
		"audio/wav": media, `Video/mp4; codecs="avc1, mp4a"`: media, "application/ogg": media,
		"text/html": "sandbox", "image/svg+xml": "sandbox", "video/mp4; a=b, text/html": "sandbox", "audio/x+xml": "sandbox",
	} {
		g.want("200", "owner", "PUT /shop/a", "", "Content-Type: "+kind)
		if got := g.want("200", "owner", "GET /shop/a", ""); got.Get("Content-Security-Policy") != want {
			t.Errorf("%s is sent with %v", kind, got.Header)
		}
		if got := g.want("200", "owner", "GET /shop/a?response-content-type=text/html", ""); got.Get("Content-Security-Policy") != "sandbox" {
			t.Errorf("%s is sent as a page with %v", kind, got.Header)
		}
	}
}

func TestALinkToARecordingPlays(t *testing.T) {
	effort.Slow(t)
	g := newGateway(t, false, s3.Config{Anonymous: true, Domains: []string{"localhost"}}, nil)
	g.want("200", "owner", "PUT /shop/clip", silence(), "Content-Type: audio/wav", "X-Amz-Acl: public-read")
	g.want("200", "owner", "PUT /shop/favicon.ico", "", "X-Amz-Acl: public-read") // the browser complains if it is missing
	home := strings.Replace(g.URL, "127.0.0.1", "shop.localhost", 1)
	b := pagetest.Open(t, home)
	b.Do("open the link", chromedp.Navigate(home+"/clip?1699"))
	b.Until("the player loads the recording", `document.querySelector("video")?.duration == 1`)
}

func TestANewBucketIgnoresPublicACLs(t *testing.T) {
	g := newGateway(t, false, s3.Config{Anonymous: true}, nil)
	for _, line := range []string{"PUT /fresh", "PUT /fresh", "PUT /fresh/a", "PUT /fresh/a?acl", "PUT /fresh?acl"} {
		g.want("200", "owner", line, "", "X-Amz-Acl: public-read")
	}
	g.shows("/fresh?publicAccessBlock", "<IgnorePublicAcls>true</IgnorePublicAcls>")
	for _, line := range []string{"GET /fresh", "GET /fresh/a"} {
		g.want(forbidden, "", line, "")
		g.want(forbidden, "other", line, "")
	}
	g.want("204", "owner", "PUT /fresh?policy", publicPolicy("fresh"))
	g.want("200", "", "GET /fresh/a", "")
	g.want("204", "owner", "DELETE /fresh?policy", "")

	// A repeated creation does not take the owner's choice back.
	g.want("200", "owner", "PUT /fresh?publicAccessBlock", "<PublicAccessBlockConfiguration/>")
	g.want("200", "owner", "PUT /fresh", "", "X-Amz-Acl: public-read")
	g.want("200", "", "GET /fresh", "")
	g.want("200", "", "GET /fresh/a", "")
}

func TestARequestThatBlocksOpensNothing(t *testing.T) {
	g := newGateway(t, false, s3.Config{Anonymous: true}, nil)
	g.want("200", "owner", "PUT /fresh", "", "X-Amz-Acl: public-read")
	g.want("200", "owner", "PUT /fresh/a", "", "X-Amz-Acl: public-read")
	wantPublic := func(want bool) {
		t.Helper()
		for _, path := range []string{"/fresh", "/fresh/a"} {
			g.want(map[bool]string{true: "200", false: forbidden}[want], "", "GET "+path, "")
			if acl := g.want("200", "owner", "GET "+path+"?acl", "").body; strings.Contains(acl, "AllUsers") != want {
				t.Errorf("the ACL of %s is not the one in effect: %s", path, acl)
			}
		}
	}
	put := func(flags string) {
		g.want("200", "owner", "PUT /fresh?publicAccessBlock", "<PublicAccessBlockConfiguration>"+flags+"</PublicAccessBlockConfiguration>")
	}
	const allowACLs = "<BlockPublicAcls>false</BlockPublicAcls><IgnorePublicAcls>false</IgnorePublicAcls>"
	for _, flags := range []string{
		"<RestrictPublicBuckets>true</RestrictPublicBuckets>",
		"<BlockPublicAcls>true</BlockPublicAcls>",
		allowACLs + "<BlockPublicPolicy>true</BlockPublicPolicy><RestrictPublicBuckets>false</RestrictPublicBuckets>",
	} {
		put(flags)
		wantPublic(false)
		g.shows("/fresh?publicAccessBlock", "<RestrictPublicBuckets>true<")
	}
	put("<IgnorePublicAcls>true</IgnorePublicAcls><BlockPublicPolicy>false</BlockPublicPolicy><RestrictPublicBuckets>false</RestrictPublicBuckets>")
	g.shows("/fresh?publicAccessBlock", "<RestrictPublicBuckets>false<")
	put(allowACLs)
	wantPublic(true)
}
