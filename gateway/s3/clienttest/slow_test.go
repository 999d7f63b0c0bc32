//go:build slow

package clienttest

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/s3"
	"holdfast/internal/dev/effort"
)

// counted counts the bytes that reads ask for, and the chunks that uploads add.
type counted struct {
	tabletest.Memory
	read, chunks, lasting atomic.Int64
}

func (s *counted) Read(ctx context.Context, chunks []table.Chunk, f func(int, []byte) error) error {
	for _, c := range chunks {
		s.read.Add(int64(c.Size))
	}
	return s.Memory.Read(ctx, chunks, f)
}

type countedUpload struct {
	table.Upload
	store *counted
}

func (s *counted) NewUpload() table.Upload { return countedUpload{s.Memory.NewUpload(), s} }

func (u countedUpload) Add(ctx context.Context, plain []byte) error {
	if u.store.chunks.Add(1); !table.LastingUntil(ctx).IsZero() {
		u.store.lasting.Add(1)
	}
	return u.Upload.Add(ctx, plain)
}

type countedTx struct{ table.Tx }

func (tx countedTx) Chunks(u table.Upload) []table.Chunk {
	return tx.Tx.Chunks(u.(countedUpload).Upload)
}

func (s *counted) Update(ctx context.Context, change func(table.Tx) error) error {
	return s.Memory.Update(ctx, func(tx table.Tx) error { return change(countedTx{tx}) })
}

// line is a client's connection in synthetic time. It hangs for a while once it has moved some bytes.
type line struct {
	*httptest.ResponseRecorder
	from  io.Reader
	after int
	hang  time.Duration
}

func (l *line) move(n int) {
	if l.after -= n; l.after < 0 {
		time.Sleep(l.hang)
		l.hang = 0
	}
}

func (l *line) Read(p []byte) (int, error) {
	n, err := l.from.Read(p[:min(len(p), 50_000)])
	l.move(n)
	return n, err
}

func (l *line) Write(p []byte) (int, error) {
	l.move(len(p))
	return l.ResponseRecorder.Write(p)
}

// unplugged is a gateway without a network.
type unplugged struct {
	*gateway
	counts  *counted
	handler http.Handler
}

func newUnplugged(t *testing.T) unplugged {
	g := unplugged{gateway: &gateway{T: t, Server: &httptest.Server{URL: "http://s3.test"}}, counts: &counted{}}
	set, err := accesskeys.NewSet(accesskeys.Key{Name: "owner", ID: "owner", Secret: secret, CreateBuckets: true})
	g.must(err)
	g.handler = s3.New(s3.Config{Store: g.counts, Keys: func() *accesskeys.Set { return set }, Anonymous: true, SpoolDir: t.TempDir()})
	g.over(line{}, "owner", "PUT /shop", "")
	return g
}

// over makes a request that must succeed, and returns the answer's body.
func (g unplugged) over(l line, user, request, body string, headers ...string) string {
	var sent bytes.Buffer
	g.must(g.request(user, request, body, headers...).Write(&sent))
	l.ResponseRecorder, l.from = httptest.NewRecorder(), &sent
	r, err := http.ReadRequest(bufio.NewReader(&l))
	g.must(err)
	if g.handler.ServeHTTP(&l, r); l.Code != http.StatusOK {
		g.Errorf("%s: %d %.300s", request, l.Code, l.Body)
	}
	return l.Body.String()
}

func TestSlowClientsDelayNoOthers(t *testing.T) {
	effort.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		const clients = 70 // more than any budget has direct shares
		g, video, slow := newUnplugged(t), string(noise(table.ChunkSize+200_000)), line{after: 10_000, hang: 50 * time.Second}
		deletion := "<Delete><Object><Key>none</Key></Object>" + strings.Repeat(" ", 300_000) + "</Delete>"
		g.over(line{}, "owner", "PUT /shop?publicAccessBlock", "<PublicAccessBlockConfiguration/>")
		g.over(line{}, "owner", "PUT /shop/video", video, "X-Amz-Acl: public-read")
		for i := range 80 {
			g.over(line{}, "owner", fmt.Sprintf("PUT /shop/%01000d", i), "")
		}
		everything := func(l line, name string) []func() {
			get := func(user, key string) {
				if g.over(l, user, "GET /shop/"+key, "") != video {
					t.Errorf("%s has other bytes", key)
				}
			}
			return []func(){
				func() { get("owner", "video") },
				func() { get("", "video") },
				func() { g.over(l, "owner", "PUT /shop/"+name, video); get("owner", name) },
				func() { g.over(l, "owner", "POST /shop?delete", deletion) },
				func() {
					if list := g.over(l, "owner", "GET /shop?prefix=0", ""); strings.Count(list, "<Key>") != 80 {
						t.Errorf("a listing has %d bytes", len(list))
					}
				},
			}
		}
		var running sync.WaitGroup
		for i := range clients {
			for _, request := range everything(slow, fmt.Sprint("upload", i)) {
				running.Go(request)
			}
		}
		synctest.Wait()
		began := time.Now()
		for _, request := range everything(line{}, "fast") {
			request()
		}
		if waited := time.Since(began); waited > 0 {
			t.Errorf("fast clients have waited for %v", waited)
		}
		running.Wait()
		if c := g.counts; c.read.Load() != int64(3*(clients+1)*len(video)) || c.chunks.Load() != 2*(clients+2) || c.lasting.Load() != 2*clients {
			t.Errorf("%d bytes were read, and %d chunks added, %d of them lasting", c.read.Load(), c.chunks.Load(), c.lasting.Load())
		}
	})
}

func TestADownloadMayBecomeSlowAnywhere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, video := newUnplugged(t), string(noise(11<<20+1))
		g.over(line{}, "owner", "PUT /shop/video", video)
		for _, after := range []int{1000, 8<<20 - 1, 9<<20 + 1000, 11 << 20} {
			if g.over(line{after: after, hang: time.Second}, "owner", "GET /shop/video", "") != video {
				t.Errorf("wrong bytes after a pause at %d", after)
			}
		}
	})
}
