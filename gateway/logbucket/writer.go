package logbucket

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/s3utils"
	"github.com/minio/minio-go/v7/pkg/signer"

	"holdfast/internal/remedy"
	"holdfast/internal/system/sockets"
	"holdfast/internal/visible"
)

const (
	region = "us-east-1" // a gateway accepts any
	// requestTime lets the largest record pass a line of 300 kbit/s.
	requestTime = 2 * time.Minute
	// answerTime is how long a gateway that has the whole record may stay silent. It restarts a stalled journal sooner.
	answerTime = 30 * time.Second
	maxAnswer  = 16 << 10
)

// Writer puts records into one bucket. It is safe for concurrent use.
type Writer struct {
	key       KeyFile
	transport *http.Transport // it follows no redirect
}

// NewWriter uses no network. The error is ErrKeyFile.
func NewWriter(k KeyFile) (*Writer, error) {
	if err := k.check(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKeyFile, err)
	}
	t := sockets.WebTransport()
	t.ResponseHeaderTimeout = answerTime
	t.WriteBufferSize = 64 << 10
	if k.Authority != "" {
		roots, err := x509.SystemCertPool()
		if err != nil {
			roots = x509.NewCertPool()
		}
		roots.AppendCertsFromPEM([]byte(k.Authority))
		t.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots}
	}
	return &Writer{key: k, transport: t}, nil
}

// Close ends the idle connections.
func (w *Writer) Close() { w.transport.CloseIdleConnections() }

// Put makes one attempt to store a body whose SHA-256 is sum. It returns the second, by the gateway's clock, in which
// the record was durable. After an error the record may have been stored all the same.
func (w *Writer) Put(ctx context.Context, key string, body []byte, sum [sha256.Size]byte) (arrived time.Time, err error) {
	header, err := w.send(ctx, http.MethodPut, "/"+s3utils.EncodePath(key), body, sum)
	if err != nil {
		return time.Time{}, err
	}
	// A proxy's own page must not pass for a stored record.
	if header.Get("ETag") == "" {
		return time.Time{}, fmt.Errorf("%s is no S3 gateway: its answer has no ETag", w.key.Endpoint)
	}
	arrived, err = http.ParseTime(header.Get("Date"))
	if err != nil {
		return time.Time{}, fmt.Errorf("the answer of the gateway at %s has no valid date: %w", w.key.Endpoint, err)
	}
	return arrived, nil
}

// Check returns nil if the gateway answers, knows the key, and has the bucket. It writes nothing.
func (w *Writer) Check(ctx context.Context) error {
	_, err := w.send(ctx, http.MethodGet, "?location=", nil, sha256.Sum256(nil))
	return err
}

// send returns the header of a successful answer. Rest follows the bucket in the URL.
func (w *Writer) send(ctx context.Context, method, rest string, body []byte, sum [sha256.Size]byte) (http.Header, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, w.bucketURL()+rest, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("User-Agent", "holdfast")
	r.Header.Set("X-Amz-Content-Sha256", hex.EncodeToString(sum[:]))
	r = signer.SignV4(*r, w.key.AccessKey, w.key.Secret, "", region)
	r.Header["Idempotency-Key"] = nil // the transport then repeats a request that met a closed idle connection
	answer, err := w.transport.RoundTrip(r)
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		return nil, fmt.Errorf("the certificate of the gateway at %s is from an unknown authority; "+
			"add that authority's PEM to the log's key file, as authority = '''...'''", w.key.Endpoint)
	}
	if err != nil {
		return nil, fmt.Errorf("the gateway at %s does not answer: %w", w.key.Endpoint, err)
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(answer.Body, maxAnswer)) // the status decides
	if answer.StatusCode != http.StatusOK {
		return nil, w.explain(answer.StatusCode, text)
	}
	return answer.Header, nil
}

// bucketURL leaves out the usual port, which a proxy would remove from the signed name of the host.
func (w *Writer) bucketURL() string {
	u, _ := url.Parse(w.key.Endpoint) // NewWriter has checked it
	usualPort := ":443"
	if u.Scheme == "http" {
		usualPort = ":80"
	}
	return u.Scheme + "://" + strings.TrimSuffix(u.Host, usualPort) + "/" + w.key.Bucket
}

// explain returns a refusal, with its next step if the gateway's owner has to take one.
func (w *Writer) explain(status int, text []byte) error {
	var refusal struct{ Code, Message string }
	if xml.Unmarshal(text, &refusal) != nil || refusal.Code == "" {
		return fmt.Errorf("the gateway at %s answers with HTTP status %d", w.key.Endpoint, status)
	}
	const there = "on the gateway's machine"
	switch refusal.Code {
	case "QuotaExceeded":
		return fmt.Errorf("the bucket %s has reached its quota; allow more %s: %v",
			w.key.Bucket, there, remedy.Command{"bucket", "quota", w.key.Bucket, "SIZE"})
	case "InvalidAccessKeyId", "NoSuchBucket":
		return fmt.Errorf("the gateway at %s lacks the log's key or its bucket (%s); make a new key file %s: %v",
			w.key.Endpoint, refusal.Code, there, remedy.Command{"s3", "key", "add", w.key.Database(), "--for-log"})
	}
	return fmt.Errorf("the gateway at %s refuses: %s", w.key.Endpoint, visible.Text(fmt.Sprintf("%.60s: %.300s", refusal.Code, refusal.Message)))
}
