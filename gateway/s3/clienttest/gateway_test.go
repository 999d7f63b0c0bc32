//go:build slow

package clienttest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/s3"
)

const secret = "secret-of-the-tests"

// gateway has the bucket "shop", which allows public ACLs. The keys "owner" and "other" may create buckets, and each
// other key is named in the rights that newGateway is given.
type gateway struct {
	*testing.T
	*httptest.Server
	store *tabletest.Memory
	// secrets has those of derived keys, by their IDs.
	secrets map[string]string
}

func newGateway(t *testing.T, secure bool, config s3.Config, rights map[string]string) *gateway {
	all := []accesskeys.Key{{Name: "owner", ID: "owner", Secret: secret, CreateBuckets: true}, {Name: "other", ID: "other", Secret: secret, CreateBuckets: true}}
	g := &gateway{T: t, store: &tabletest.Memory{}}
	for name, text := range rights {
		right, err := accesskeys.ParseRight(text)
		g.must(err)
		all = append(all, accesskeys.Key{Name: name, ID: name, Secret: secret, Rights: []accesskeys.Right{right}})
	}
	set, err := accesskeys.NewSet(all...)
	g.must(err)
	config.Store, config.Keys = g.store, func() *accesskeys.Set { return set }
	g.Server = httptest.NewUnstartedServer(nil)
	g.Config = s3.NewServer(s3.New(config))
	if secure {
		g.StartTLS()
	} else {
		g.Start()
	}
	t.Cleanup(g.Close)
	g.want("200", "owner", "PUT /shop", "")
	g.want("204", "owner", "DELETE /shop?publicAccessBlock", "")
	return g
}

func withAndWithoutTLS(t *testing.T, test func(*gateway)) {
	t.Run("http", func(t *testing.T) { test(newGateway(t, false, s3.Config{}, nil)) })
	t.Run("https", func(t *testing.T) { test(newGateway(t, true, s3.Config{}, nil)) })
}

func (g *gateway) must(err error) {
	g.Helper()
	if err != nil {
		g.Fatal(err)
	}
}

func (g *gateway) aws() *sdk.Client {
	return sdk.New(sdk.Options{
		BaseEndpoint: &g.URL, Region: "moon-1", UsePathStyle: true, HTTPClient: g.Client(), Retryer: aws.NopRetryer{},
		RequestChecksumCalculation: aws.RequestChecksumCalculationWhenSupported, ResponseChecksumValidation: aws.ResponseChecksumValidationWhenSupported,
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: "owner", SecretAccessKey: secret}, nil
		}),
	})
}

func (g *gateway) minio() *minio.Client {
	c, err := minio.New(g.Listener.Addr().String(), &minio.Options{
		Creds: credentials.NewStaticV4("owner", secret, ""), Secure: g.TLS != nil, Transport: g.Client().Transport, TrailingHeaders: true, MaxRetries: 1,
	})
	g.must(err)
	return c
}

// request returns a request that the user has signed, unless that is empty. Headers are "Name: value".
func (g *gateway) request(user, line, body string, headers ...string) *http.Request {
	method, path, _ := strings.Cut(line, " ")
	r, err := http.NewRequestWithContext(g.Context(), method, g.URL+path, strings.NewReader(body))
	g.must(err)
	if user != "" {
		r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	}
	for _, h := range headers {
		if name, value, _ := strings.Cut(h, ": "); name == "Host" {
			r.Host = value
		} else {
			r.Header.Set(name, value)
		}
	}
	if user != "" {
		signer := v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true })
		key := aws.Credentials{AccessKeyID: user, SecretAccessKey: cmp.Or(g.secrets[user], secret)}
		g.must(signer.SignHTTP(g.Context(), key, r, r.Header.Get("X-Amz-Content-Sha256"), "s3", "us-east-1", time.Now()))
	}
	return r
}

type answer struct {
	http.Header
	body string
}

// want sends a request, and compares the status and the error code, as in "404 NoSuchKey".
func (g *gateway) want(outcome, user, line, body string, headers ...string) answer {
	g.Helper()
	response, err := g.Client().Do(g.request(user, line, body, headers...))
	g.must(err)
	text := g.read(response.Body)
	var failure struct{ Code string }
	if response.StatusCode >= 400 && len(text) > 0 {
		g.must(xml.Unmarshal(text, &failure))
	}
	if got := strings.TrimSpace(response.Status[:4] + failure.Code); got != outcome {
		g.Errorf("%s %q by %q: %s, want %s\n%.400s", line, headers, user, got, outcome, text)
	}
	return answer{response.Header, string(text)}
}

func (g *gateway) read(body io.ReadCloser) []byte {
	g.Helper()
	defer body.Close()
	content, err := io.ReadAll(body)
	g.must(err)
	return content
}

func (g *gateway) holds(key string, want []byte) {
	g.Helper()
	out, err := g.aws().GetObject(g.Context(), &sdk.GetObjectInput{Bucket: new("shop"), Key: &key})
	g.must(err)
	if got := g.read(out.Body); !bytes.Equal(got, want) {
		g.Errorf("%q has %d bytes, which are not the %d that were stored", key, len(got), len(want))
	}
}

func code(err error) string {
	if e, ok := errors.AsType[smithy.APIError](err); ok {
		return e.ErrorCode()
	}
	return ""
}

func noise(n int) []byte {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{}).Read(b)
	return b
}
