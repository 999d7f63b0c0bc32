package bench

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
	"sync"
	"sync/atomic"
	"time"
)

const (
	s3Clients       = 16
	requestPatience = 10 * time.Minute
)

// endpoint is an S3 server on loopback.
type endpoint struct {
	addr       string // HOST:PORT
	id, secret string
	pid        int
	nodes      nodes // that work for it
}

// s3Client is one connection. It is much lighter than an SDK, because it shares the cores with the servers.
type s3Client struct {
	endpoint
	number int
	header string // lines that each request carries unsigned
	conn   net.Conn
	in     *bufio.Reader
	out    *bufio.Writer
	body   bytes.Buffer
	scope  string
	key    []byte // signs in that scope
}

func mac(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}

// begin writes the head of a request, with Signature Version 4 and an unsigned body. The target is in canonical form.
func (c *s3Client) begin(method, target string, size int64) {
	const payload, signed = "UNSIGNED-PAYLOAD", "host;x-amz-content-sha256;x-amz-date"
	now := time.Now().UTC().Format("20060102T150405Z")
	if !strings.HasPrefix(c.scope, now[:8]) {
		c.scope, c.key = now[:8]+"/us-east-1/s3/aws4_request", []byte("AWS4"+c.secret)
		for part := range strings.SplitSeq(c.scope, "/") {
			c.key = mac(c.key, part)
		}
	}
	path, query, _ := strings.Cut(target, "?")
	headers := "host:" + c.addr + "\nx-amz-content-sha256:" + payload + "\nx-amz-date:" + now + "\n"
	request := sha256.Sum256([]byte(strings.Join([]string{method, path, query, headers, signed, payload}, "\n")))
	signature := mac(c.key, fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", now, c.scope, request))
	fmt.Fprintf(c.out, "%s %s HTTP/1.1\r\n%sContent-Length: %d\r\nAuthorization: AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%x\r\n\r\n",
		method, target, strings.ReplaceAll(headers, "\n", "\r\n")+c.header, size, c.id, c.scope, signed, signature)
}

// do sends a request with size bytes of a body, and copies the response's body to w. Any status but 200 and 206 is an error.
func (c *s3Client) do(method, target string, body io.Reader, size int64, w io.Writer) error {
	c.begin(method, target, size)
	err := c.conn.SetDeadline(time.Now().Add(requestPatience))
	if err == nil && size > 0 {
		_, err = io.CopyN(c.out, body, size)
	}
	if err = errors.Join(err, c.out.Flush()); err != nil {
		return fmt.Errorf("%s %s: %w", method, target, err)
	}
	r, err := http.ReadResponse(c.in, nil)
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, target, err)
	}
	defer r.Body.Close()
	if r.StatusCode != http.StatusOK && r.StatusCode != http.StatusPartialContent {
		text, _ := io.ReadAll(io.LimitReader(r.Body, 1<<10)) // the status says enough
		return fmt.Errorf("%s %s: %s: %q", method, target, r.Status, text)
	}
	_, err = io.Copy(w, r.Body)
	return err
}

func (c *s3Client) put(target string, content []byte) error {
	return c.do(http.MethodPut, target, bytes.NewReader(content), int64(len(content)), io.Discard)
}

// get returns a body, which is valid until the next call.
func (c *s3Client) get(target string) ([]byte, error) {
	c.body.Reset()
	err := c.do(http.MethodGet, target, nil, 0, &c.body)
	return c.body.Bytes(), err
}

// expect gets an object and compares it.
func (c *s3Client) expect(target string, content []byte) error {
	got, err := c.get(target)
	if err == nil && !bytes.Equal(got, content) {
		return fmt.Errorf("GET %s: %w", target, ErrDiffers)
	}
	return err
}

// load is a number of requests. With a duration it goes on until that has passed too.
type load struct {
	clients  int
	requests int
	duration time.Duration
	do       func(c *s3Client, i int) error // i counts the requests of all clients from 0
}

// effect is what a load took. CPU is in seconds.
type effect struct {
	requests                     int
	seconds                      float64
	serverCPU, nodesCPU, loadCPU float64
}

// used returns the CPU so far.
func (e endpoint) used() effect {
	server, _ := processCPU(e.pid) // it is 0 where it is not known
	return effect{serverCPU: server, nodesCPU: e.nodes.cpu(), loadCPU: ownCPU()}
}

// run applies a load. The first error ends it.
func (e endpoint) run(ctx context.Context, l load) (effect, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var clients sync.WaitGroup
	var next atomic.Int64
	before, begun := e.used(), time.Now()
	for number := range l.clients {
		clients.Go(func() {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", e.addr)
			if err != nil {
				cancel(err)
				return
			}
			context.AfterFunc(ctx, func() { conn.Close() })
			c := &s3Client{endpoint: e, number: number, conn: conn, in: bufio.NewReaderSize(conn, 64<<10), out: bufio.NewWriterSize(conn, 64<<10)}
			for err == nil {
				i := next.Load()
				if i >= int64(l.requests) && time.Since(begun) >= l.duration {
					return
				}
				if next.CompareAndSwap(i, i+1) {
					err = l.do(c, int(i))
				}
			}
			cancel(err)
		})
	}
	clients.Wait()
	took, after := time.Since(begun), e.used()
	return effect{
		requests: int(next.Load()), seconds: took.Seconds(),
		serverCPU: after.serverCPU - before.serverCPU, nodesCPU: after.nodesCPU - before.nodesCPU, loadCPU: after.loadCPU - before.loadCPU,
	}, context.Cause(ctx)
}

// makeBucket makes the bucket of the small and the large objects.
func (e endpoint) makeBucket(ctx context.Context) error {
	_, err := e.run(ctx, load{clients: 1, requests: 1, do: func(c *s3Client, _ int) error { return c.put("/bench", nil) }})
	return err
}
