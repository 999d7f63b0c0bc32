package sigv4

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/smithy-go/encoding/httpbinding"
	minio "github.com/minio/minio-go/v7/pkg/signer"
)

// The key and the time of AWS's published examples.
const (
	exampleID     = "AKIAIOSFODNN7EXAMPLE"
	exampleSecret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"
	exampleStamp  = "20130524T000000Z"
	exampleScope  = exampleID + "/20130524/us-east-1/s3/aws4_request"
)

var exampleTime = time.Date(2013, 5, 24, 0, 0, 0, 0, time.UTC)

type secretMap map[string]string

func (m secretMap) Secret(id string) (string, bool) { s, ok := m[id]; return s, ok }

var secrets = secretMap{exampleID: exampleSecret}

func at(now time.Time) *Verifier { return New(Config{Now: func() time.Time { return now }}) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// wantCode takes "" for success, and else a status and a code.
func wantCode(t *testing.T, err error, want string) {
	t.Helper()
	got := ""
	if e, ok := errors.AsType[*Error](err); ok {
		got = fmt.Sprint(e.Status, " ", e.Code)
	} else if err != nil {
		got = "another error"
	}
	if got != want {
		t.Errorf("got %q (%v), want %q", got, err, want)
	}
}

func onWire(r *http.Request) []byte {
	var wire bytes.Buffer
	return must(&wire, r.Write(&wire)).Bytes()
}

// received returns a client's request as a server gets it.
func received(r *http.Request) *http.Request {
	return must(http.ReadRequest(bufio.NewReader(bytes.NewReader(onWire(r)))))
}

// serve verifies a request and reads its body.
func serve(v *Verifier, r *http.Request) (*Request, string, error) {
	q, err := v.Verify(r, secrets)
	if err != nil {
		return nil, "", err
	}
	body, err := io.ReadAll(q.Body)
	return q, string(body), err
}

func newRequest(method, url, body string, headers ...string) *http.Request {
	r := must(http.NewRequest(method, url, strings.NewReader(body)))
	for i := 0; i < len(headers); i += 2 {
		r.Header.Add(headers[i], headers[i+1])
	}
	return r
}

func objectURL(key string) string {
	return "http://s3.test:9000/bucket/" + httpbinding.EscapePath(key, false)
}

func hashOf(body string) string { h := sha256.Sum256([]byte(body)); return hex.EncodeToString(h[:]) }

func awsSigner() (*v4.Signer, aws.Credentials) {
	return v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true }),
		aws.Credentials{AccessKeyID: exampleID, SecretAccessKey: exampleSecret}
}

func awsSigned(r *http.Request, payload string) *http.Request {
	s, key := awsSigner()
	r.Header.Set(contentSHA256, payload)
	return received(must(r, s.SignHTTP(context.Background(), key, r, payload, "s3", "moon-1", exampleTime)))
}

func awsPresigned(r *http.Request, expires, body string) *http.Request {
	s, key := awsSigner()
	r.URL.RawQuery += "&X-Amz-Expires=" + expires
	url, headers, err := s.PresignHTTP(context.Background(), key, r, unsignedPayload, "s3", "moon-1", exampleTime)
	r = newRequest(r.Method, must(url, err), body)
	r.Header = headers
	return received(r)
}

type closingHash struct{ hash.Hash }

func (closingHash) Close() {}

const (
	trailerName  = "X-Amz-Checksum-Crc32"
	trailerValue = "AAAAAQ=="
)

// minioStreamed returns an upload in one of the three streaming forms, and the time of its signature.
func minioStreamed(form, body string) (*http.Request, time.Time) {
	r := newRequest("PUT", objectURL("k"), body, contentSHA256, form)
	trailer := http.Header{trailerName: {trailerValue}}
	if form == signedTrailer {
		r.Trailer = trailer
	}
	if form == unsignedTrailer {
		r = minio.SignV4Trailer(*r, exampleID, exampleSecret, "", "moon-1", trailer)
	} else {
		r = minio.StreamingSignV4(r, exampleID, exampleSecret, "", "moon-1", int64(len(body)), exampleTime, closingHash{sha256.New()})
	}
	return received(r), must(time.Parse(timeLayout, r.Header.Get("X-Amz-Date")))
}

func TestRealSigners(t *testing.T) {
	const body, query = "content", "?prefix=a%20b%2Bc%2F%3B&uploads&a-b=1&a=2&a=1"
	for _, key := range []string{"", "a", "../../x", "a//b/", "/a", "./", "100%", "%2F", "a+b c", "~!$&'()*,;=:@?#", "a\nb", "e\u0301/日本/🙂", strings.Repeat("я", 512)} {
		request := func() *http.Request {
			return newRequest("PUT", objectURL(key)+query, body, "X-Amz-Meta-A", "two   words é", "X-Amz-Meta-B", "1", "X-Amz-Meta-B", "2")
		}
		sorted := request() // minio-go signs repeated parameters in the order given
		sorted.URL.RawQuery = "prefix=a%20b%2Bc%2F%3B&uploads&a=1&a=2"
		presigned := received(minio.PreSignV4(*sorted.Clone(t.Context()), exampleID, exampleSecret, "", "moon-1", 60))
		sorted.Body = io.NopCloser(strings.NewReader(body))
		sorted.Header.Set(contentSHA256, hashOf(body))
		for client, r := range map[string]*http.Request{
			"aws":             awsSigned(request(), hashOf(body)),
			"aws unsigned":    awsSigned(request(), unsignedPayload),
			"aws presigned":   awsPresigned(request(), "60", body),
			"minio":           received(minio.SignV4(*sorted, exampleID, exampleSecret, "", "moon-1")),
			"minio presigned": presigned,
		} {
			now := must(time.Parse(timeLayout, r.Header.Get("X-Amz-Date")+r.URL.Query().Get("X-Amz-Date")))
			q, got, err := serve(at(now), r)
			if err != nil {
				t.Fatalf("%s, key %q: %v", client, key, err)
			}
			if got != body || q.KeyID != exampleID || q.Region != "moon-1" || r.URL.Path != "/bucket/"+key ||
				q.Query.Get("prefix") != "a b+c/;" || q.Query.Get("a") != "1" || q.Query.Has("X-Amz-Signature") {
				t.Errorf("%s, key %q: body %q, %+v", client, key, got, q)
			}
		}
	}
}

func TestRealStreams(t *testing.T) {
	for _, form := range []string{signedChunks, signedTrailer, unsignedTrailer} {
		for _, size := range []int{0, 1, 64 << 10, 150_000} {
			body := strings.Repeat("x", size)
			r, now := minioStreamed(form, body)
			q, got, err := serve(at(now), r)
			if err != nil || got != body || q.Length != int64(size) || q.Header.Get("Content-Encoding") != "" {
				t.Fatalf("%s of %d bytes: %d bytes, %+v, %v", form, size, len(got), q, err)
			}
			if (q.Trailer(trailerName) == trailerValue) != (form != signedChunks) {
				t.Errorf("%s: trailer %q", form, q.Trailer(trailerName))
			}
		}
	}
}

func BenchmarkGet(b *testing.B) {
	v, r := at(exampleTime), awsSigned(newRequest("GET", objectURL("photos/2026/a.jpg")+"?x-id=GetObject", "", "Amz-Sdk-Request", "attempt=1; max=3"), hashOf(""))
	b.ReportAllocs()
	for b.Loop() {
		must(v.Verify(r, secrets))
	}
}
