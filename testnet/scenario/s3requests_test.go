//go:build slow

package scenario

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/xml"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"holdfast/gateway/s3"
	"holdfast/internal/bg"
)

// This file sends requests to a gateway, each only once, and records them as histories.

const testKeyID, testSecret = "AKSCENARIO0000000000", "scenario-scenario-scenario-scenario-0000"

// bucketClient uses the bucket "shop" at whichever gateway runs.
type bucketClient struct {
	t       *testing.T
	http    *http.Client
	gateway atomic.Pointer[gateway]
	rivals  atomic.Pointer[[]*gateway] // if set, histories ask any of these
	clock   atomic.Int64               // orders calls and answers
	written atomic.Int64               // how many objects outside the histories were acknowledged
}

type s3Answer struct {
	sent   bool
	status int // 0 without a whole answer
	stale  bool
	body   []byte
}

// definite reports whether the answer says what has happened.
func (a s3Answer) definite() bool { return a.status != 0 && a.status != http.StatusServiceUnavailable }

func (b *bucketClient) send(method, path string, body []byte, header http.Header) s3Answer {
	return b.sendTo(b.gateway.Load(), method, path, body, header)
}

// sendToAny counts a request that a standby has turned away as not sent, so it must have no effect.
func (b *bucketClient) sendToAny(method, path string, body []byte, header http.Header) s3Answer {
	all := b.rivals.Load()
	if all == nil {
		return b.send(method, path, body, header)
	}
	a := b.sendTo((*all)[rand.IntN(len(*all))], method, path, body, header)
	a.sent, a.stale = a.sent && !bytes.Contains(a.body, []byte("not the writer")), false // a pair serves no stale read
	return a
}

func (b *bucketClient) sendTo(g *gateway, method, path string, body []byte, header http.Header) s3Answer {
	endpoint := g.endpoint.Load()
	if endpoint == nil {
		return s3Answer{}
	}
	r, err := http.NewRequest(method, *endpoint+"/shop"+path, bytes.NewReader(body))
	if err == nil {
		if header != nil {
			r.Header = header
		}
		err = signS3(r, body, aws.Credentials{AccessKeyID: testKeyID, SecretAccessKey: testSecret})
	}
	if err != nil {
		b.t.Error(err)
		return s3Answer{}
	}
	response, err := b.http.Do(r)
	if err != nil {
		return s3Answer{sent: true}
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(response.Body); err != nil {
		return s3Answer{sent: true}
	}
	return s3Answer{true, response.StatusCode, response.Header.Get(s3.StaleHeader) != "", body}
}

func signS3(r *http.Request, body []byte, key aws.Credentials) error {
	sum := fmt.Sprintf("%x", sha256.Sum256(body))
	r.Header.Set("X-Amz-Content-Sha256", sum)
	return v4.NewSigner().SignHTTP(context.Background(), key, r, sum, "s3", "us-east-1", time.Now())
}

func etagOf(body []byte) string { return fmt.Sprintf(`"%x"`, md5.Sum(body)) }

// history is what clients did with the few objects below one prefix.
type history struct {
	*bucketClient
	prefix string

	mu    sync.Mutex
	calls []porcupine.Operation
}

// do sends a request, and records it unless it can have had no effect and proves nothing.
func (h *history) do(c objectCall, body []byte) (_ objectCall, recorded bool) {
	method, path, header := http.MethodPut, fmt.Sprintf("/%s%d", h.prefix, c.key), http.Header{}
	switch c.verb {
	case verbCreate:
		header.Set("If-None-Match", "*")
	case verbReplace:
		header.Set("If-Match", c.over)
	case verbDelete, verbGet:
		method = string(c.verb)
	case verbList:
		method, path = http.MethodGet, "?list-type=2&prefix="+h.prefix
	}
	if method == http.MethodPut {
		c.etag = etagOf(body)
	} else {
		body = nil
	}
	began := h.clock.Add(1)
	a := h.sendToAny(method, path, body, header)
	ended := h.clock.Add(1)
	if !a.sent || method == http.MethodGet && (a.stale || !a.definite()) {
		return c, false
	}
	if err := c.take(a, h.prefix); err != nil {
		h.t.Errorf("%s %s: %v", c.verb, path, err)
		return c, false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.calls = append(h.calls, c.during(began, ended))
	return c, true
}

// take fills in the answer.
func (c *objectCall) take(a s3Answer, prefix string) error {
	absent := a.status == http.StatusNotFound && bytes.Contains(a.body, []byte("NoSuchKey"))
	switch {
	case !a.definite():
		c.unknown = true
	case c.verb == verbGet && absent:
	case c.verb == verbReplace && absent, a.status == http.StatusPreconditionFailed:
		c.refused = true
	case a.status != http.StatusOK && a.status != http.StatusNoContent:
		return fmt.Errorf("%d: %s", a.status, a.body)
	case c.verb == verbGet:
		c.saw[c.key] = etagOf(a.body)
	case c.verb == verbList:
		var page struct{ Contents []struct{ Key, ETag string } }
		if err := xml.Unmarshal(a.body, &page); err != nil {
			return err
		}
		for _, o := range page.Contents {
			var key uint
			if _, err := fmt.Sscanf(o.Key, prefix+"%d", &key); err != nil || key >= uint(len(c.saw)) {
				return fmt.Errorf("the key %q was never written", o.Key)
			}
			c.saw[key] = o.ETag
		}
	}
	return nil
}

// The cost of the check grows with a history's length, and exponentially with its unknown writes.
const (
	racers     = 4
	maxCalls   = 1000 // of one racer in one history
	maxUnknown = 2    // likewise
)

// race sends random requests until ctx ends. After an unknown write it only reads until writes work again.
func (h *history) race(ctx context.Context, random *rand.Rand) {
	var seen objects
	var resume int64
	for calls, unknown := 0, 0; ctx.Err() == nil && calls < maxCalls; bg.Sleep(ctx, time.Duration(random.IntN(20))*time.Millisecond) {
		verbs := []verb{verbGet, verbList, verbGet, verbPut, verbCreate, verbReplace, verbReplace, verbDelete}
		if unknown == maxUnknown || h.written.Load() < resume {
			verbs = verbs[:2]
		}
		key := random.IntN(len(seen))
		body := bytes.Repeat(fmt.Appendf(nil, "%016x", random.Uint64()), 1<<random.IntN(14))
		c, recorded := h.do(objectCall{verb: verbs[random.IntN(len(verbs))], key: key, over: cmp.Or(seen[key], etagOf(nil))}, body)
		if !recorded {
			continue
		}
		calls++
		switch {
		case c.unknown:
			unknown, resume = unknown+1, h.written.Load()+2
		case c.verb == verbGet, c.verb == verbList:
			seen[key] = c.saw[key]
		case !c.refused:
			seen[key] = c.etag
		}
	}
}

func (h *history) length() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.calls)
}

// grow waits until the racers have added some calls.
func (h *history) grow() {
	want := min(h.length()+60, racers*maxCalls)
	h.gateway.Load().await(h.t, "the clients get answers", func() bool { return h.length() >= want || h.t.Failed() })
}

// readAll adds a fresh listing, and a fresh read of each object.
func (h *history) readAll() {
	reads := []objectCall{{verb: verbList}}
	for key := range len(objects{}) {
		reads = append(reads, objectCall{verb: verbGet, key: key})
	}
	for _, c := range reads {
		h.gateway.Load().await(h.t, "a fresh read below "+h.prefix, func() bool {
			_, recorded := h.do(c, nil)
			return recorded || h.t.Failed()
		})
	}
}

func (h *history) check() {
	unknown := 0
	for _, o := range h.calls {
		if o.Input.(objectCall).unknown {
			unknown++
		}
	}
	h.t.Logf("%s has %d calls, %d of them unknown", h.prefix, len(h.calls), unknown)
	if !linearizable(h.calls) {
		h.t.Errorf("the history of %s is not linearizable:\n%s", h.prefix, listCalls(h.calls))
	}
}
