//go:build slow

package years

import (
	"cmp"
	"context"
	"crypto/md5" //nolint:gosec // S3 asks for it
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	signer "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"holdfast/cmd/holdfast/root"
)

// gateway is a run of holdfast serve s3.
type gateway struct {
	url  string
	stop func()

	writable, standsBy atomic.Bool
	changed            chan struct{} // tells that those may have changed
	ended              chan struct{}
	lastWords          atomic.Value // a string
}

const accessKey, accessSecret = "SHOPAPPLICATION", "the-secret-of-the-shops-application"

// writerFunc gets one line in each call.
type writerFunc func(line []byte)

func (f writerFunc) Write(p []byte) (int, error) { f(p); return len(p), nil }

// startGateway starts the vault's pair if it has one, and otherwise a gateway on the shop's machine. It returns when writes are taken.
func (w *world) startGateway(flags ...string) {
	w.stopGateway()
	if w.pair != nil {
		flags = append(flags, "--standby")
	}
	machine := w.writer()
	if !strings.Contains(w.do(machine, "s3", "key", "list").out, accessKey) {
		w.write(w.path("secret"), accessSecret)
		w.do(machine, "s3", "key", "add", "app", "--id", accessKey, "--secret-file", w.path("secret"))
	}
	w.sendClientsTo(w.serve(machine, flags...))
	if w.pair != nil {
		w.startStandby()
	}
}

// serve starts a gateway, and does not wait for it.
func (w *world) serve(machine string, flags ...string) *gateway {
	ctx, cancel := context.WithCancel(w.ctx)
	g, a := &gateway{changed: make(chan struct{}, 1), ended: make(chan struct{})}, w.app(machine)
	g.stop = func() { w.app(machine); cancel(); <-g.ended }
	a.Err = writerFunc(func(line []byte) {
		w.trace("gateway on %s: %s", filepath.Base(machine), line)
		g.lastWords.Store(string(line))
	})
	a.Out = writerFunc(func(line []byte) {
		var m struct {
			Endpoint string
			Writable *bool
			Standby  bool
		}
		if _ = json.Unmarshal(line, &m); m.Endpoint != "" {
			g.url = m.Endpoint
		} else if m.Writable != nil {
			g.writable.Store(*m.Writable)
			g.standsBy.Store(m.Standby)
			offer(g.changed, struct{}{})
		}
	})
	args := []string{"serve", "s3", "--json", "--listen", "127.0.0.1:0", "--config", configOf(machine)}
	go func() { defer close(g.ended); root.Execute(ctx, append(args, flags...), a) }()
	return g
}

func configOf(machine string) string { return filepath.Join(machine, "home", "holdfast.toml") }

// await returns when one of the gateway's states holds. It waits longer than the real minute after which a gateway notices a new grant.
func (g *gateway) await(state *atomic.Bool, otherwise string) {
	for limit := time.After(90 * time.Second); !state.Load(); {
		select {
		case <-g.changed:
			continue
		case <-g.ended:
		case <-limit:
		}
		g.stop()
		panic(fmt.Errorf("%s: %v", otherwise, g.lastWords.Load()))
	}
}

// sendClientsTo returns when the gateway takes writes.
func (w *world) sendClientsTo(g *gateway) {
	g.await(&g.writable, "the gateway takes no writes")
	w.gateway = g
	w.awaitLoops("commit the buckets", "look for sudden losses", "send the gateway's alarms", "check the gateway")
}

// awaitLoops returns when the loops run. They start after the gateway is ready, and days of the story can pass in that moment.
func (w *world) awaitLoops(names ...string) {
	tick, limit := time.NewTicker(time.Millisecond), time.After(time.Minute)
	defer tick.Stop()
	for len(names) > 0 {
		select {
		case <-tick.C:
			if called, _ := w.rounds.Call(w.ctx, names[0]); called > 0 {
				names = names[1:]
			}
		case <-limit:
			panic(fmt.Errorf("no loop has the name %q", names[0]))
		}
	}
}

func (w *world) awaitWrites() {
	if w.commit(); w.gateway != nil {
		w.gateway.await(&w.gateway.writable, "the gateway takes no writes after the change")
	}
}

func offer[T any](c chan T, v T) {
	select {
	case c <- v:
	default:
	}
}

// stopGateway stops the standby first, so that it does not take over.
func (w *world) stopGateway() {
	w.stopStandby()
	if w.gateway != nil {
		w.gateway.stop()
		w.gateway = nil
	}
}

// withKey signs some requests with another access key, which has the same secret.
func (w *world) withKey(id string, requests func()) {
	w.signer = id
	defer func() { w.signer = "" }()
	requests()
}

// s3 sends a signed request, and reports whether it was acknowledged. Headers are pairs of a name and a value.
func (w *world) s3(method, path, body string, headers ...string) (answer string, ok bool) {
	if w.gateway == nil {
		return "", false
	}
	r := must(http.NewRequestWithContext(w.ctx, method, w.gateway.url+"/"+path, strings.NewReader(body)))
	sum := md5.Sum([]byte(body)) //nolint:gosec // S3 asks for it
	headers = append(headers, "Content-MD5", base64.StdEncoding.EncodeToString(sum[:]), "X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	key := aws.Credentials{AccessKeyID: cmp.Or(w.signer, accessKey), SecretAccessKey: accessSecret}
	check(signer.NewSigner().SignHTTP(w.ctx, key, r, "UNSIGNED-PAYLOAD", "s3", "us-east-1", w.now()))
	r.Close = true
	reply, err := http.DefaultClient.Do(r)
	if err != nil {
		w.trace("%s %s: %v", method, path, err)
		return "", false
	}
	defer reply.Body.Close()
	answer = string(must(io.ReadAll(reply.Body)))
	if ok = reply.StatusCode < 300; !ok {
		w.trace("%s %s: %s", method, path, answer)
	}
	return answer, ok
}
