//go:build slow

package clienttest

import (
	"bytes"
	"encoding/xml"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/s3"
)

// The table in memory neither counts nor refuses, so each refusal here comes before the body is stored.
func TestABodyBeyondTheQuotaIsNotStored(t *testing.T) {
	const refused = "403 QuotaExceeded"
	g := newGateway(t, false, s3.Config{}, nil)
	var u struct {
		ID string `xml:"UploadId"`
	}
	g.must(xml.Unmarshal([]byte(g.want("200", "owner", "POST /shop/parts?uploads", "").body), &u))
	part := "PUT /shop/parts?uploadId=" + u.ID + "&partNumber="
	g.want("200", "owner", part+"1", "12345")
	g.want("200", "owner", "PUT /shop/a", "12345")
	g.must(g.store.Update(t.Context(), func(tx table.Tx) error {
		tx.Put(table.Quota{Limit: 12, Used: 10}.Row(bucket.Prefix("shop")))
		return nil
	}))
	for line, fits := range map[string]int{"PUT /shop/new": 2, "PUT /shop/a": 7, part + "1": 7, part + "2": 2} {
		g.want(refused, "owner", line, strings.Repeat("x", fits+1))
		g.want("200", "owner", line, strings.Repeat("x", fits))
	}
	g.want("200", "owner", "PUT /shop?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	g.want(refused, "owner", "PUT /shop/a", "123") // the old version would stay

	policy := minio.NewPostPolicy()
	g.must(policy.SetBucket("shop"))
	g.must(policy.SetKey("form"))
	g.must(policy.SetExpires(time.Now().Add(time.Hour)))
	to, fields, err := g.minio().PresignedPostPolicy(t.Context(), policy)
	g.must(err)
	for content, want := range map[string]int{"12": http.StatusNoContent, "123": http.StatusForbidden} {
		var body bytes.Buffer
		form := multipart.NewWriter(&body)
		for name, value := range fields {
			g.must(form.WriteField(name, value))
		}
		g.must(form.WriteField("file", content))
		g.must(form.Close())
		response, err := g.Client().Post(to.String(), form.FormDataContentType(), &body)
		g.must(err)
		if text := g.read(response.Body); response.StatusCode != want || len(text) > 0 && !bytes.Contains(text, []byte(s3.QuotaExceeded)) {
			t.Errorf("a form with %d bytes: %s %s", len(content), response.Status, text)
		}
	}
}
