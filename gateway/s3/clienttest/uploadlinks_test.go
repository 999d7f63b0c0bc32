//go:build slow

package clienttest

import (
	"bytes"
	"encoding/xml"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"holdfast/gateway/s3"
)

func TestAnUploadLinkMayCarryNamesThatMeanNothingToIt(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	link := func(method, key string, query url.Values) string {
		signed, err := g.minio().Presign(t.Context(), method, "shop", key, time.Hour, query)
		g.must(err)
		return method + " " + signed.RequestURI()
	}
	for _, name := range []string{"response-content-type", "response-content-disposition", "order", "prefix"} {
		g.want("200", "", link("PUT", "a", url.Values{name: {"image/png"}}), "hello")
		g.want("403 SignatureDoesNotMatch", "", link("PUT", "a", nil)+"&"+name+"=x", "other")
		g.want("501 NotImplemented", "owner", "PUT /shop/a?"+name+"=x", "other")
	}
	for _, name := range []string{"partNumber", "versionId", "uploads", "uploadid", "ACL", "restore", "renameObject", "policy", "x-amz-future"} {
		g.want("501 NotImplemented", "", link("PUT", "a", url.Values{name: {"1"}}), "other")
	}
	if got := g.want("200", "owner", "GET /shop/a", ""); got.body != "hello" || got.Get("Content-Type") == "image/png" {
		t.Errorf("the object is %+v", got)
	}

	id := g.uploadID(g.want("200", "", link("POST", "b", url.Values{"uploads": {""}, "order": {"7"}}), ""))
	query := url.Values{"uploadId": {id}, "response-content-type": {"image/png"}}
	finish := link("POST", "b", query)
	query.Set("partNumber", "1")
	g.want("200", "", finish, onePart(g.want("200", "", link("PUT", "b", query), "part")))
	g.holds("b", []byte("part"))

	g.want("501 NotImplemented", "", link("DELETE", "b", url.Values{"order": {"7"}}), "")
	g.want("204", "", link("DELETE", "b", url.Values{"response-content-type": {"image/png"}}), "")
	g.want("404 NoSuchKey", "owner", "GET /shop/b", "")
}

func (g *gateway) uploadID(begun answer) string {
	var result struct {
		ID string `xml:"UploadId"`
	}
	g.must(xml.Unmarshal([]byte(begun.body), &result))
	return result.ID
}

func onePart(stored answer) string {
	return "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + stored.Get("ETag") + "</ETag></Part></CompleteMultipartUpload>"
}

func TestAConditionAtAnUploadsStartHoldsAtItsEnd(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	g.want("200", "owner", "PUT /shop?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	// begin returns a function that completes the upload.
	begin := func(content string, headers ...string) func(outcome string) {
		address := "/shop/a?uploadId=" + g.uploadID(g.want("200", "owner", "POST /shop/a?uploads", "", headers...))
		parts := onePart(g.want("200", "owner", "PUT "+address+"&partNumber=1", content))
		return func(outcome string) { g.want(outcome, "owner", "POST "+address, parts) }
	}
	const onlyNew, refused = "If-None-Match: *", "412 PreconditionFailed"
	first, second, plain := begin("first", onlyNew), begin("second", onlyNew), begin("plain")
	first("200")
	first("200") // its answer may have been lost
	second(refused)
	g.want(refused, "owner", "POST /shop/a?uploads", "", onlyNew)
	g.holds("a", []byte("first"))
	plain("200")

	g.want("204", "owner", "DELETE /shop/a", "")
	begin("after a delete marker", onlyNew)("200")
	g.want("501 NotImplemented", "owner", "POST /shop/b?uploads", "", `If-None-Match: "abc"`)

	const anyObject, absent = "If-Match: *", "404 NoSuchKey"
	g.want(absent, "owner", "POST /shop/b?uploads", "", anyObject)
	g.want(refused, "owner", "POST /shop/a?uploads", "", `If-Match: "abc"`)
	same := "If-Match: " + g.want("200", "owner", "PUT /shop/a", "seen").Get("ETag")
	first, second, third := begin("first", same), begin("second", same), begin("third", same)
	replaces, tooLate := begin("replaces", anyObject), begin("too late", anyObject)
	first("200")
	first("200")
	second(refused)
	g.holds("a", []byte("first"))
	replaces("200")
	g.want("204", "owner", "DELETE /shop/a", "")
	third(absent)
	tooLate(absent)
	g.want("200", "owner", "PUT /shop/a", "seen")
	third("200")
}

func TestMinIOsClientWritesAStreamOnlyOnce(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	options := minio.PutObjectOptions{PartSize: 5 << 20}
	options.SetMatchETagExcept("*")
	put := func(content string) error {
		_, err := g.minio().PutObject(t.Context(), "shop", "a", bytes.NewBufferString(content), -1, options)
		return err
	}
	g.must(put("first"))
	if err := put("second"); minio.ToErrorResponse(err).Code != "PreconditionFailed" {
		t.Errorf("the second upload gets %v", err)
	}
	g.holds("a", []byte("first"))
}

func TestAssumeRoleIsToldOfDerivedKeys(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	role, err := credentials.NewSTSAssumeRole(g.URL, credentials.STSAssumeRoleOptions{AccessKey: "owner", SecretKey: secret})
	g.must(err)
	_, err = role.GetWithContext(&credentials.CredContext{Client: g.Client()})
	if err == nil || !strings.Contains(err.Error(), "holdfast s3 key derive") {
		t.Errorf("AssumeRole gets %v", err)
	}
}
