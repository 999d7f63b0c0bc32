package s3conn

import (
	"bufio"
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"holdfast/internal/system/sockets"
	"holdfast/s3key"
)

const patience = 10 * time.Minute // for one request

// StatusError is the HTTP status of a refused request.
type StatusError int

func (e StatusError) Error() string { return fmt.Sprintf("%d %s", int(e), http.StatusText(int(e))) }

// Source names what a request copies.
type Source struct {
	Object string // /BUCKET/KEY
	Range  string // bytes=FIRST-LAST; empty for the whole object
}

// Conn is one connection. It is for one goroutine.
type Conn struct {
	Header string // lines that each request carries unsigned
	Copy   Source // what each request copies, unless it is zero
	ETag   string // of the last response

	addr    string
	key     s3key.Key
	conn    net.Conn
	in      *bufio.Reader
	out     *bufio.Writer
	body    bytes.Buffer
	scope   string
	signing []byte // the key for that scope
}

// Dial connects to HOST:PORT. The connection is closed when ctx ends.
func Dial(ctx context.Context, addr string, key s3key.Key) (*Conn, error) {
	conn, err := sockets.Dial(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	return &Conn{addr: addr, key: key, conn: conn, in: bufio.NewReaderSize(conn, 64<<10), out: bufio.NewWriterSize(conn, 64<<10)}, nil
}

// Use signs the next requests with another key.
func (c *Conn) Use(key s3key.Key) { c.key, c.scope = key, "" }

func mac(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}

// begin writes the head of a request, with Signature Version 4 and an unsigned body. The target is in canonical form.
func (c *Conn) begin(method, target string, size int64) {
	const payload = "UNSIGNED-PAYLOAD"
	now := time.Now().UTC().Format("20060102T150405Z")
	if !strings.HasPrefix(c.scope, now[:8]) {
		c.scope, c.signing = now[:8]+"/us-east-1/s3/aws4_request", []byte("AWS4"+c.key.Secret)
		for part := range strings.SplitSeq(c.scope, "/") {
			c.signing = mac(c.signing, part)
		}
	}
	path, query, _ := strings.Cut(target, "?")
	headers, signed := "host:"+c.addr+"\n", "host"
	add := func(name, value string) {
		if value != "" {
			headers += name + ":" + value + "\n"
			signed += ";" + name
		}
	}
	add("x-amz-content-sha256", payload)
	add("x-amz-copy-source", c.Copy.Object)
	add("x-amz-copy-source-range", c.Copy.Range)
	add("x-amz-date", now)
	request := sha256.Sum256([]byte(strings.Join([]string{method, path, query, headers, signed, payload}, "\n")))
	signature := mac(c.signing, fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", now, c.scope, request))
	fmt.Fprintf(c.out, "%s %s HTTP/1.1\r\n%sContent-Length: %d\r\n"+
		"Authorization: AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%x\r\n\r\n",
		method, target, strings.ReplaceAll(headers, "\n", "\r\n")+c.Header, size, c.key.ID, c.scope, signed, signature)
}

// Do sends a request with size bytes of a body, and copies the response's body to w. Any status from 300 on is a StatusError.
func (c *Conn) Do(method, target string, body io.Reader, size int64, w io.Writer) error {
	c.begin(method, target, size)
	err := c.conn.SetDeadline(time.Now().Add(patience))
	if err == nil && size > 0 {
		_, err = io.CopyN(c.out, body, size)
	}
	if err = errors.Join(err, c.out.Flush()); err != nil {
		return fmt.Errorf("%s %s: %w", method, target, err)
	}
	r, err := http.ReadResponse(c.in, &http.Request{Method: method})
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, target, err)
	}
	defer r.Body.Close()
	if r.StatusCode >= http.StatusMultipleChoices {
		text, _ := io.ReadAll(io.LimitReader(r.Body, 1<<10)) // the status says enough
		return fmt.Errorf("%s %s: %w: %q", method, target, StatusError(r.StatusCode), text)
	}
	c.ETag = r.Header.Get("ETag")
	_, err = io.Copy(w, r.Body)
	return err
}

// Put stores an object, or makes a bucket.
func (c *Conn) Put(target string, content []byte) error {
	return c.Do(http.MethodPut, target, bytes.NewReader(content), int64(len(content)), io.Discard)
}

// Get returns a body, which is valid until the next call.
func (c *Conn) Get(target string) ([]byte, error) {
	c.body.Reset()
	err := c.Do(http.MethodGet, target, nil, 0, &c.body)
	return c.body.Bytes(), err
}
