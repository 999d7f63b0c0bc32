package remote

import (
	"cmp"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/minio/minio-go/v7/pkg/signer"
)

const (
	// maxAnswer limits an answer that is not an object. A page of a listing has under 2 MB.
	maxAnswer = 16 << 20
	// maxCorrections is how often one request follows a correction of its route.
	maxCorrections = 2
)

// request is one of the S3 protocol.
type request struct {
	method string
	key    string // empty for the bucket itself
	query  url.Values
	header http.Header
	body   []byte
}

// send returns a successful answer, whose body the caller closes.
func (b *bucket) send(ctx context.Context, q request) (*http.Response, error) {
	if b.route.Load().region == "" {
		if err := b.askRegion(ctx); err != nil {
			return nil, err
		}
	}
	return b.exchange(ctx, q)
}

// askRegion fails only if the provider cannot be asked. Many do not tell, or not to every key.
func (b *bucket) askRegion(ctx context.Context) error {
	var region string
	answer, err := b.exchange(ctx, request{method: http.MethodGet, query: url.Values{"location": {""}}})
	if err == nil {
		defer answer.Body.Close()
		err = decode(answer.Body, &region, "LocationConstraint")
	}
	if isAny(err, ErrAway, ErrCertificate, context.Canceled, context.DeadlineExceeded) || errors.As(err, new(Moved)) {
		return err
	}
	if region == "EU" { // AWS's oldest buckets
		region = "eu-west-1"
	}
	r := b.route.Load().in(region)
	r.region = cmp.Or(region, r.region, defaultRegion)
	b.route.Store(&r)
	return nil
}

func (b *bucket) exchange(ctx context.Context, q request) (*http.Response, error) {
	for corrections := 0; ; corrections++ {
		answer, r, err := b.reach(ctx, q)
		if err != nil {
			return nil, err
		}
		answer.Body = answerBody{answer.Body, func(err error) error { return lineError(ctx, answer.Request.URL.Host, err) }}
		if isSuccess(answer) {
			return answer, nil
		}
		refused, err := readRefusal(answer)
		if err != nil {
			return nil, err
		}
		better := r.corrected(refused)
		if better == r || corrections == maxCorrections {
			return nil, b.key.explain(refused, r.at, q)
		}
		b.route.Store(&better)
	}
}

func (b *bucket) sign(ctx context.Context, r route, q request) (*http.Request, error) {
	h, err := http.NewRequestWithContext(ctx, q.method, r.url(q.key, q.query), nil)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrAddress, err)
	}
	maps.Copy(h.Header, q.header)
	h.Header.Set("User-Agent", "holdfast")
	if q.method == http.MethodPut {
		// Providers want an MD5 with a lock. It is signed, and readers verify the content, so a second hash would only cost time.
		sum := md5.Sum(q.body)
		h.Header.Set("Content-Md5", base64.StdEncoding.EncodeToString(sum[:]))
	}
	if len(q.body) > 0 {
		h.Body, h.ContentLength = io.NopCloser(b.throttle.reader(ctx, q.body)), int64(len(q.body))
	}
	h.Header.Set("X-Amz-Content-Sha256", q.payloadHash())
	return signer.SignV4(*h, b.key.AccessKey, b.key.SecretKey, b.key.Token, cmp.Or(r.region, defaultRegion)), nil
}

func (q request) payloadHash() string {
	if q.isUpload() {
		return "UNSIGNED-PAYLOAD"
	}
	sum := sha256.Sum256(q.body)
	return hex.EncodeToString(sum[:])
}

func (q request) isUpload() bool { return q.method == http.MethodPut && len(q.query) == 0 }

func (q request) isAboutLocks() bool {
	return q.query.Has("retention") || q.header.Get(lockModeHeader) != ""
}

// answerBody tells a line that breaks from an answer that is short.
type answerBody struct {
	io.ReadCloser
	explain func(error) error
}

func (a answerBody) Read(p []byte) (int, error) {
	n, err := a.ReadCloser.Read(p)
	if err != nil && err != io.EOF {
		err = a.explain(err)
	}
	return n, err
}

// readAnswer reads and closes the body of an answer that is not an object.
func readAnswer(answer *http.Response) ([]byte, error) {
	defer answer.Body.Close()
	return io.ReadAll(io.LimitReader(answer.Body, maxAnswer))
}

// decode reads an answer's XML, whose outer element must have one of some names. It ignores the elements that it does not know.
func decode[T any](body io.Reader, into *T, names ...string) error {
	p, err := io.ReadAll(io.LimitReader(body, maxAnswer))
	if err != nil {
		return err
	}
	var outer struct{ XMLName xml.Name }
	if xml.Unmarshal(p, &outer) != nil || !slices.Contains(names, outer.XMLName.Local) || xml.Unmarshal(p, into) != nil {
		return fmt.Errorf("%w: it is no %s", ErrAnswer, names[0])
	}
	return nil
}
