//go:build slow

package ipfs_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/gateway/ipfs/pinning"
	"holdfast/gateway/ipfs/trustless"
)

// having is an origin that has some blocks.
func having(blocks ...dag.Block) originFunc {
	return func(_ context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) (err error) {
		for _, b := range blocks {
			if slices.Contains(want, b.CID) {
				err = errors.Join(err, got(b.CID, b.Data))
			}
		}
		return err
	}
}

// running is a service whose pins have an hour.
type running struct {
	api
	finished chan ipfs.Pin
}

func run(t *testing.T, origins func(ipfs.Pin) []ipfs.Origin) running {
	finished := make(chan ipfs.Pin, 1000)
	a := newAPI(pinning.Config{
		Store: &tabletest.Memory{}, Limits: ipfs.FetchLimits{Time: time.Hour}, Finished: func(p ipfs.Pin) { finished <- p },
		Origins: func(p ipfs.Pin) ([]ipfs.Origin, func()) { return origins(p), func() {} },
	})
	var service sync.WaitGroup
	service.Go(func() { a.Run(t.Context()) })
	t.Cleanup(service.Wait)
	return running{a, finished}
}

func (r running) pin(t *testing.T, b dag.Block, peer string) (path string) {
	return "/pins/" + r.do(t, "POST", "/pins", fmt.Sprintf(`{"cid":"%s","origins":["/p2p/%s"]}`, b.CID, peer), 202).RequestID
}

func TestPinOutlastsAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leaf, began, asked := raw("a"), time.Now(), 0
		root := list(leaf, raw(""))
		r := run(t, func(ipfs.Pin) []ipfs.Origin {
			return []ipfs.Origin{having(), originFunc(func(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) error {
				if asked++; asked > 1 && time.Since(began) < 30*time.Minute {
					return errors.New("the laptop is away")
				}
				return having(root, leaf)(ctx, want, got)
			})}
		})
		path := r.pin(t, root, "laptop")
		synctest.Wait()
		if p := r.do(t, "GET", path, "", 200); p.Status != "pinning" || !strings.Contains(p.Info.Details, "the laptop is away") {
			t.Errorf("%+v", p)
		}
		if p := <-r.finished; p.Status != ipfs.Pinned || p.Blocks != 3 || p.Why != "" || time.Since(began) > 36*time.Minute || asked > 30 {
			t.Errorf("after %s and %d requests: %+v", time.Since(began), asked, p)
		}
	})
}

func TestEachOriginIsAskedWhenItIsDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, wanted := time.Now(), raw("a")
		var busy, liar []time.Duration
		r := run(t, func(ipfs.Pin) []ipfs.Origin {
			return []ipfs.Origin{
				originFunc(func(_ context.Context, _ []cid.Cid, got func(cid.Cid, []byte) error) error {
					liar = append(liar, time.Since(began))
					return got(wanted.CID, []byte("b"))
				}),
				originFunc(func(context.Context, []cid.Cid, func(cid.Cid, []byte) error) error { return errors.New("down") }),
				originFunc(func(context.Context, []cid.Cid, func(cid.Cid, []byte) error) error {
					busy = append(busy, time.Since(began))
					return &ipfs.Fault{Err: errors.New("busy"), Wait: 25 * time.Minute}
				}),
			}
		})
		r.pin(t, wanted, "a")
		p := <-r.finished
		if p.Status != ipfs.Failed || time.Since(began) != time.Hour || !strings.Contains(p.Why, "hash; down; busy") {
			t.Errorf("after %s: %+v", time.Since(began), p)
		}
		if fmt.Sprint(liar, busy) != "[0s] [0s 25m0s 50m0s]" {
			t.Error(liar, busy)
		}
	})
}

func TestWaitingPinsHoldUpNoOther(t *testing.T) {
	for name, c := range map[string]struct {
		stall, pause time.Duration // of each failing request, and before the good pin
		peer         string        // of the good pin
	}{
		"refused":         {0, 0, "laptop"},
		"silent":          {time.Minute, 0, "desk"},
		"silent, retried": {time.Minute, 20 * time.Minute, "laptop"},
	} {
		synctest.Test(t, func(t *testing.T) {
			good := raw("good")
			var open, most atomic.Int32
			r := run(t, func(p ipfs.Pin) []ipfs.Origin {
				if p.Root == good.CID {
					return []ipfs.Origin{having(good)}
				}
				return []ipfs.Origin{originFunc(func(ctx context.Context, _ []cid.Cid, _ func(cid.Cid, []byte) error) error {
					most.Store(max(most.Load(), open.Add(1)))
					defer open.Add(-1)
					ctx, cancel := context.WithTimeout(ctx, c.stall)
					defer cancel()
					<-ctx.Done()
					return errors.New("away")
				})}
			})
			for i := range 100 {
				r.pin(t, raw(fmt.Sprint(i)), "laptop")
			}
			<-time.After(c.pause)
			began := time.Now()
			r.pin(t, good, c.peer)
			if p := <-r.finished; p.Status != ipfs.Pinned || time.Since(began) > 5*time.Second || most.Load() > 16 {
				t.Errorf("%s: after %s, with %d requests at once: %+v", name, time.Since(began), most.Load(), p)
			}
		})
	}
}

// askGateway makes one attempt at a gateway, and returns the pause after it. That is 0 if the pin is finished.
func askGateway(t *testing.T, serve http.HandlerFunc) time.Duration {
	s, server, root := &tabletest.Memory{}, httptest.NewServer(serve), raw("a").CID
	defer server.Close()
	origin := &trustless.Origin{Gateway: must(trustless.ParseGateway(server.URL)), Root: root, Stall: time.Hour}
	p, began := must(ipfs.Queue(t.Context(), s, ipfs.Pin{Root: root}, "")), time.Now()
	_, due, err := (&ipfs.Fetching{Store: s}).Attempt(t.Context(), p, []ipfs.Origin{origin})
	check(t, err)
	return max(0, due.Sub(began))
}

func TestWhichAnswersOfAGatewayPass(t *testing.T) {
	for _, c := range []struct {
		status     int
		retryAfter string
		pause      time.Duration
		requests   int32
	}{
		{429, "", time.Second, 1},
		{429, "600", 10 * time.Minute, 1},
		{503, "Sat, 01 Jan 2000 01:00:00 GMT", time.Hour, 1},
		{503, strings.Repeat("9", 30), ipfs.MaxPinTime, 1},
		{503, "soon", time.Second, 2},
		{504, "", time.Second, 2},
		{404, "", 0, 2},
		{403, "", 0, 2},
	} {
		var requests atomic.Int32
		pause := askGateway(t, func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.Header().Set("Date", "Sat, 01 Jan 2000 00:00:00 GMT")
			w.Header().Set("Retry-After", c.retryAfter)
			w.WriteHeader(c.status)
		})
		if pause < c.pause || pause > c.pause+min(c.pause*60, time.Minute) || requests.Load() != c.requests {
			t.Errorf("%+v: a pause of %s after %d requests", c, pause, requests.Load())
		}
	}
	if pause := askGateway(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("format") == "car" {
			panic(http.ErrAbortHandler)
		}
		w.WriteHeader(http.StatusNotAcceptable)
	}); pause == 0 {
		t.Error("a gateway that serves only CARs is not asked again after a broken connection")
	}
}
