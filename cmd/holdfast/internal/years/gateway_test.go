package years

import (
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

	"holdfast/cmd/holdfast/internal/root"
)

// gateway is a run of holdfast serve s3 on the shop's machine.
type gateway struct {
	url  string
	stop func()

	writable atomic.Bool
	ready    chan struct{} // tells that writable may have become true
}

const accessKey, accessSecret = "SHOPAPPLICATION", "the-secret-of-the-shops-application"

// writerFunc gets one line in each call.
type writerFunc func(line []byte)

func (f writerFunc) Write(p []byte) (int, error) { f(p); return len(p), nil }

// startGateway returns when the gateway takes writes.
func (w *world) startGateway(flags ...string) {
	w.stopGateway()
	if !strings.Contains(w.do(w.shop, "s3", "key", "list").out, accessKey) {
		w.write(w.path("secret"), accessSecret)
		w.do(w.shop, "s3", "key", "add", "app", "--id", accessKey, "--secret-file", w.path("secret"))
	}
	ctx, cancel := context.WithCancel(w.ctx)
	ready, ended, lastWords := make(chan struct{}, 1), make(chan struct{}), make(chan string, 1)
	g, a := &gateway{stop: func() { cancel(); <-ended }, ready: ready}, w.app(w.shop)
	a.Err = writerFunc(func(line []byte) { w.trace("gateway: %s", line); offer(lastWords, string(line)) })
	a.Out = writerFunc(func(line []byte) {
		var m struct {
			Endpoint string
			Writable *bool
		}
		if _ = json.Unmarshal(line, &m); m.Endpoint != "" {
			g.url = m.Endpoint
		} else if m.Writable != nil {
			g.writable.Store(*m.Writable)
		}
		if g.writable.Load() {
			offer(ready, struct{}{})
		}
	})
	args := []string{"serve", "s3", "--json", "--listen", "127.0.0.1:0", "--config", filepath.Join(w.shop, "home", "holdfast.toml")}
	go func() { defer close(ended); root.Execute(ctx, append(args, flags...), a) }()
	select {
	case <-ready:
		w.gateway = g
		w.awaitLoops("commit the buckets", "look for sudden losses", "send the gateway's alarms", "check the gateway")
		return
	case <-ended:
	case <-time.After(time.Minute):
	}
	g.stop()
	offer(lastWords, "")
	panic(fmt.Errorf("the gateway takes no writes: %s", <-lastWords))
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

// awaitWrites gives the gateway the real minute after which it notices a new grant.
func (w *world) awaitWrites() {
	w.commit()
	for limit := time.After(90 * time.Second); w.gateway != nil && !w.gateway.writable.Load(); {
		select {
		case <-w.gateway.ready:
		case <-limit:
			panic("the gateway takes no writes after the renewal")
		}
	}
}

func offer[T any](c chan T, v T) {
	select {
	case c <- v:
	default:
	}
}

func (w *world) stopGateway() {
	if w.gateway != nil {
		w.app(w.shop)
		w.gateway.stop()
		w.gateway = nil
	}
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
	key := aws.Credentials{AccessKeyID: accessKey, SecretAccessKey: accessSecret}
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
