//go:build slow

package clienttest

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/lifecycle"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/s3"
)

func TestOddKeysRoundTrip(t *testing.T) {
	withAndWithoutTLS(t, func(g *gateway) {
		ctx, a, m := g.Context(), g.aws(), g.minio()
		keys := []string{
			"..", "../x", "a/../../b", ".", "/", "//a", "a", "a/", "a//b", "a/b", "100%", "%2F", "a+b", "a b", "a?b=c&d#e", `<"&'>\`,
			"tab\tline\r\n", "zero\x00", strings.Repeat("語", 341) + "x", strings.Repeat("😀", 256),
		}
		slices.Sort(keys)
		for _, key := range keys {
			_, err := a.PutObject(ctx, &sdk.PutObjectInput{Bucket: new("shop"), Key: &key, Body: strings.NewReader(key)})
			g.must(err)
			o, err := m.GetObject(ctx, "shop", key, minio.GetObjectOptions{})
			if g.must(err); string(g.read(o)) != key {
				g.Errorf("minio-go reads another object for %q", key)
			}
		}
		var listed []string
		for o := range m.ListObjectsIter(ctx, "shop", minio.ListObjectsOptions{Recursive: true, MaxKeys: 3}) {
			g.must(o.Err)
			listed = append(listed, o.Key)
		}
		if !slices.Equal(listed, keys) {
			g.Errorf("listed are %q", listed)
		}
		for _, key := range keys {
			_, err := a.CopyObject(ctx, &sdk.CopyObjectInput{Bucket: new("shop"), Key: new("copy"), CopySource: new("shop/" + url.PathEscape(key))})
			g.must(err)
			g.holds("copy", []byte(key))
			g.must(m.RemoveObject(ctx, "shop", key, minio.RemoveObjectOptions{}))
		}
		g.want("400 KeyTooLongError", "owner", "PUT /shop/"+strings.Repeat("x", 1025), "")
		g.want("400 InvalidURI", "owner", "PUT /shop/%FF", "")
		g.want("409 BucketNotEmpty", "owner", "DELETE /shop", "")
		g.want("204", "owner", "DELETE /shop/copy", "")
		g.must(m.RemoveBucket(ctx, "shop"))
	})
}

func TestSizesAndChecksums(t *testing.T) {
	withAndWithoutTLS(t, func(g *gateway) {
		ctx, a, m, all := g.Context(), g.aws(), g.minio(), noise(4*table.ChunkSize+1)
		kinds := []types.ChecksumAlgorithm{"CRC32", "CRC32C", "CRC64NVME", "SHA1", "SHA256"}
		for i, size := range []int{0, 1, 64<<10 - 1, 64 << 10, table.ChunkSize - 1, table.ChunkSize, len(all)} {
			content := all[:size]
			out, err := a.PutObject(ctx, &sdk.PutObjectInput{Bucket: new("shop"), Key: new("aws"), Body: bytes.NewReader(content), ChecksumAlgorithm: kinds[i%len(kinds)]})
			if g.must(err); *out.ETag != fmt.Sprintf(`"%x"`, md5.Sum(content)) {
				g.Errorf("%d bytes have the ETag %s", size, *out.ETag)
			}
			g.holds("aws", content)
			_, err = m.PutObject(ctx, "shop", "minio", bytes.NewReader(content), int64(size), minio.PutObjectOptions{})
			g.must(err)
			g.holds("minio", content)
		}
		for asked, want := range map[string][]byte{"1048575-1048577": all[1048575:1048578], "-2": all[len(all)-2:], "4194303-99999999999999999999": all[4194303:]} {
			if got := g.want("206", "owner", "GET /shop/aws", "", "Range: bytes="+asked); got.body != string(want) {
				g.Errorf("the range %s has other bytes", asked)
			}
		}
		g.want("416 InvalidRange", "owner", "GET /shop/aws", "", "Range: bytes=4194305-")
		out, err := a.CopyObject(ctx, &sdk.CopyObjectInput{Bucket: new("shop"), Key: new("copy"), CopySource: new("shop/aws"), ChecksumAlgorithm: "SHA1"})
		if g.must(err); out.CopyObjectResult.ChecksumSHA1 == nil {
			g.Error("the copy lacks the checksum that was asked for")
		}
		g.holds("copy", all)
	})
}

func TestMultipart(t *testing.T) {
	withAndWithoutTLS(t, func(g *gateway) {
		ctx, a, content, shop, key := g.Context(), g.aws(), noise(bucket.MinPart+1000), new("shop"), new("joined")
		_, err := g.minio().PutObject(ctx, "shop", "source", bytes.NewReader(content), int64(len(content)), minio.PutObjectOptions{PartSize: bucket.MinPart})
		g.must(err)
		u, err := a.CreateMultipartUpload(ctx, &sdk.CreateMultipartUploadInput{Bucket: shop, Key: key, ChecksumAlgorithm: "CRC32", ChecksumType: "FULL_OBJECT"})
		g.must(err)
		before := g.store.Added()
		first, err := a.UploadPartCopy(ctx, &sdk.UploadPartCopyInput{
			Bucket: shop, Key: key, UploadId: u.UploadId, PartNumber: new(int32(2)), CopySource: new("shop/source"), CopySourceRange: new(fmt.Sprint("bytes=10-", bucket.MinPart+19)),
		})
		if g.must(err); g.store.Added()-before != table.ChunkSize-10+20 {
			g.Errorf("the copy stored %d bytes", g.store.Added()-before)
		}
		parts := []types.CompletedPart{{PartNumber: new(int32(2)), ETag: first.CopyPartResult.ETag, ChecksumCRC32: first.CopyPartResult.ChecksumCRC32}}
		for _, attempt := range []string{"lost", "retried"} {
			out, err := a.UploadPart(ctx, &sdk.UploadPartInput{Bucket: shop, Key: key, UploadId: u.UploadId, PartNumber: new(int32(7)), Body: strings.NewReader(attempt)})
			g.must(err)
			parts = append(parts, types.CompletedPart{PartNumber: new(int32(7)), ETag: out.ETag, ChecksumCRC32: out.ChecksumCRC32})
		}
		listed, err := a.ListParts(ctx, &sdk.ListPartsInput{Bucket: shop, Key: key, UploadId: u.UploadId, MaxParts: new(int32(1))})
		if g.must(err); len(listed.Parts) != 1 || !*listed.IsTruncated || *listed.NextPartNumberMarker != "2" {
			g.Errorf("the first page of parts is %+v", listed)
		}
		complete := func(sum *string, parts ...types.CompletedPart) error {
			_, err := a.CompleteMultipartUpload(ctx, &sdk.CompleteMultipartUploadInput{
				Bucket: shop, Key: key, UploadId: u.UploadId, MultipartUpload: &types.CompletedMultipartUpload{Parts: parts}, ChecksumCRC32: sum, IfNoneMatch: new("*"),
			})
			return err
		}
		for want, err := range map[string]error{
			"InvalidPart": complete(nil, parts[0], parts[1]), "InvalidPartOrder": complete(nil, parts[2], parts[0]), "BadDigest": complete(new("AAAAAA=="), parts[0], parts[2]),
		} {
			if code(err) != want {
				g.Errorf("got %v, want %s", err, want)
			}
		}
		g.want("404 NoSuchKey", "owner", "GET /shop/joined", "")
		g.must(complete(nil, parts[0], parts[2]))
		g.must(complete(nil, parts[0], parts[2]))
		g.want("204", "owner", "DELETE /shop/source", "")
		g.holds("joined", slices.Concat(content[10:bucket.MinPart+20], []byte("retried")))
		if got := g.want("206", "owner", "GET /shop/joined?partNumber=2", ""); got.body != "retried" {
			g.Errorf("the second part is %.20q", got.body)
		}
	})
}

func TestOnlyOneConditionalDeletionSucceeds(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	seen := "If-Match: " + g.want("200", "owner", "PUT /shop/order", "bread").Get("ETag")
	g.want("204", "owner", "DELETE /shop/order", "", seen)
	g.want("404 NoSuchKey", "owner", "DELETE /shop/order", "", seen)
	g.want("204", "owner", "DELETE /shop/order", "")
	g.want("204", "owner", "DELETE /shop/order", "", "X-Amz-If-Match-Size: 5")

	g.must(g.minio().EnableVersioning(g.Context(), "shop"))
	g.want("404 NoSuchKey", "owner", "DELETE /shop/order", "", "If-Match: *")
	version := "DELETE /shop/order?versionId=" + g.want("200", "owner", "PUT /shop/order", "bread").Get("X-Amz-Version-Id")
	g.want("204", "owner", "DELETE /shop/order", "", seen)
	g.want("412 PreconditionFailed", "owner", "DELETE /shop/order", "", "If-Match: *")
	g.want("204", "owner", version, "", seen)
	g.want("404 NoSuchVersion", "owner", version, "", seen)
}

func TestVersionsAndConditions(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	ctx, m := g.Context(), g.minio()
	g.must(m.EnableVersioning(ctx, "shop"))
	first := g.want("200", "owner", "PUT /shop/a", "1", "If-None-Match: *", "X-Amz-Meta-Colour: red", "X-Amz-Tagging: a=b")
	g.want("412 PreconditionFailed", "owner", "PUT /shop/a", "2", "If-None-Match: *")
	g.want("304", "owner", "GET /shop/a", "", "If-None-Match: "+first.Get("ETag"))
	g.want("200", "owner", "PUT /shop/a", "2", "If-Match: "+first.Get("ETag"))
	g.want("412 PreconditionFailed", "owner", "PUT /shop/a", "3", "If-Match: "+first.Get("ETag"))
	g.want("412 PreconditionFailed", "owner", "DELETE /shop/a", "", "If-Match: "+first.Get("ETag"))
	g.want("400 InvalidArgument", "owner", "DELETE /shop/a?versionId=", "")
	g.want("204", "owner", "DELETE /shop/a", "")
	g.want("404 NoSuchKey", "owner", "GET /shop/a", "")
	old, err := m.StatObject(ctx, "shop", "a", minio.StatObjectOptions{VersionID: first.Get("X-Amz-Version-Id")})
	if g.must(err); old.UserMetadata["Colour"] != "red" || old.UserTagCount != 1 {
		t.Errorf("the first version is %+v", old)
	}
	all := slices.Collect(m.ListObjectsIter(ctx, "shop", minio.ListObjectsOptions{WithVersions: true, MaxKeys: 1}))
	if len(all) != 3 || !all[0].IsDeleteMarker || !all[0].IsLatest || all[2].VersionID != old.VersionID {
		t.Errorf("the versions are %+v", all)
	}
	results, err := m.RemoveObjectsWithIter(ctx, "shop", slices.Values(all), minio.RemoveObjectsOptions{})
	g.must(err)
	for r := range results {
		g.must(r.Err)
	}
	g.must(m.RemoveBucket(ctx, "shop"))
}

func TestLifecycleOfAClientIsApplied(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	rule := lifecycle.Rule{ID: "logs", Status: "Enabled", RuleFilter: lifecycle.Filter{Prefix: "log/"}, Expiration: lifecycle.Expiration{Days: 3}}
	g.must(g.minio().SetBucketLifecycle(g.Context(), "shop", &lifecycle.Configuration{Rules: []lifecycle.Rule{rule}}))
	got, err := g.aws().GetBucketLifecycleConfiguration(g.Context(), &sdk.GetBucketLifecycleConfigurationInput{Bucket: new("shop")})
	if g.must(err); len(got.Rules) != 1 || *got.Rules[0].Filter.Prefix != "log/" || *got.Rules[0].Expiration.Days != 3 {
		t.Errorf("the rules are %+v", got.Rules)
	}
	g.want("200", "owner", "PUT /shop/log/1", "")
	g.want("200", "owner", "PUT /shop/kept", "")
	_, err = bucket.Expire(g.Context(), g.store, time.Now().AddDate(0, 0, 5))
	g.must(err)
	g.want("404 NoSuchKey", "owner", "GET /shop/log/1", "")
	g.want("200", "owner", "GET /shop/kept", "")
}

func TestBrowsers(t *testing.T) {
	g := newGateway(t, true, s3.Config{}, nil)
	g.want("200", "owner", "PUT /shop?cors", `<CORSConfiguration><CORSRule><AllowedOrigin>https://*.example</AllowedOrigin>
		<AllowedMethod>POST</AllowedMethod><AllowedHeader>x-*</AllowedHeader></CORSRule></CORSConfiguration>`)
	preflight := []string{"Access-Control-Request-Method: POST", "Access-Control-Request-Headers: X-One"}
	g.want("403 AccessForbidden", "", "OPTIONS /shop", "", append(preflight, "Origin: https://shop.invalid")...)
	if got := g.want("200", "", "OPTIONS /shop", "", append(preflight, "Origin: https://shop.example")...); got.Get("Access-Control-Allow-Origin") != "https://shop.example" {
		t.Errorf("the preflight has %v", got.Header)
	}
	policy := minio.NewPostPolicy()
	for _, err := range []error{
		policy.SetBucket("shop"), policy.SetKey("page"), policy.SetContentType("text/html"), policy.SetContentLengthRange(1, 8), policy.SetExpires(time.Now().Add(time.Hour)),
	} {
		g.must(err)
	}
	_, fields, err := g.minio().PresignedPostPolicy(g.Context(), policy)
	g.must(err)
	for content, outcome := range map[string]string{"<script>": "204", "too long a file": "400 EntityTooLarge"} {
		var body bytes.Buffer
		form := multipart.NewWriter(&body)
		for name, value := range fields {
			g.must(form.WriteField(name, value))
		}
		file, err := form.CreateFormFile("file", "page.html")
		g.must(err)
		io.WriteString(file, content)
		g.must(form.Close())
		g.want(outcome, "", "POST /shop", body.String(), "Content-Type: "+form.FormDataContentType())
	}
	link, err := sdk.NewPresignClient(g.aws()).PresignGetObject(g.Context(), &sdk.GetObjectInput{Bucket: new("shop"), Key: new("page"), ResponseCacheControl: new("no-store")})
	g.must(err)
	response, err := g.Client().Get(link.URL)
	g.must(err)
	if got := string(g.read(response.Body)); response.StatusCode != http.StatusOK || got != "<script>" {
		t.Errorf("the link gives %s: %s", response.Status, got)
	}
	for name, want := range map[string]string{"Content-Type": "text/html", "Cache-Control": "no-store", "Content-Security-Policy": "sandbox", "X-Content-Type-Options": "nosniff"} {
		if got := response.Header.Get(name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}

func TestVirtualHosts(t *testing.T) {
	g := newGateway(t, false, s3.Config{Domains: []string{"test", "s3.test"}}, nil)
	g.want("200", "owner", "PUT /shop/a", "virtual", "Host: shop.S3.test:9000")
	g.holds("shop/a", []byte("virtual"))
	g.want("200", "owner", "GET /shop/shop/a", "", "Host: s3.test")
	g = newGateway(t, false, s3.Config{External: &url.URL{Scheme: "https", Host: "proxy.test"}}, nil)
	g.want("200", "owner", "PUT /a", "proxied", "Host: shop.proxy.test")
	g.want("200", "owner", "GET /shop/a", "", "Host: proxy.test")
}

func TestLinksOfVersion2(t *testing.T) {
	g := newGateway(t, false, s3.Config{Domains: []string{"s3.test"}}, nil)
	m, err := minio.New(g.Listener.Addr().String(), &minio.Options{Creds: credentials.NewStaticV2("owner", secret, ""), Region: "us-east-1"})
	g.must(err)
	link := func(method, key string, life time.Duration, query url.Values) string {
		u, err := m.Presign(g.Context(), method, "shop", key, life, query)
		g.must(err)
		return method + " " + u.RequestURI()
	}
	put, get := link("PUT", "a b+c", time.Hour, nil), link("GET", "a b+c", time.Hour, url.Values{"response-content-type": {"text/plain; a=b"}})
	g.want("200", "", put, "content")
	if got := g.want("200", "", get, ""); got.body != "content" || got.Get("Content-Type") != "text/plain; a=b" {
		t.Errorf("the link gives %v", got)
	}
	const mismatch, unsupported = "403 SignatureDoesNotMatch", "400 InvalidRequest"
	g.want(mismatch, "", put, "", "X-Amz-Acl: public-read")
	g.want(mismatch, "", put+"&x-amz-copy-source=shop/b", "")
	g.want(mismatch, "", get+"&versionId=null", "")
	g.want(mismatch, "", strings.Replace(put, "PUT", "DELETE", 1), "")
	g.want(mismatch, "", strings.Replace(get, "/a", "/b", 1), "")
	g.want(unsupported, "", put+"&legal-hold", "")
	g.want(unsupported, "", get, "", "Host: other.s3.test")
	g.want("403 AccessDenied", "", strings.Replace(get, "Expires=", "Expires=-", 1), "")
	g.want(mismatch, "", strings.Replace(get, "Expires=", "Expires=1", 1), "")
}
