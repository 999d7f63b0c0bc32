//go:build slow

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
	"holdfast/testnet"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/vaulttest"
)

// unpackedRelease is a copy of what a release has stored, under a clock that goes on from that day.
type unpackedRelease struct{ *shoptest.Shop }

func unpackRelease(t *testing.T, archive string, then time.Time) unpackedRelease {
	r := unpackedRelease{&shoptest.Shop{TB: t, Dir: t.TempDir(), Ahead: time.Until(then)}}
	vaulttest.Unpack(t, "../../vault/testdata/"+archive, r.Dir)
	return r
}

func (r unpackedRelease) now() time.Time { return time.Now().Add(r.Ahead) }

// startStore becomes the machine "till", and runs its store. Then is the folder in which the release had all of it.
func (r unpackedRelease) startStore(then, cache string) {
	home := r.Path("till", "home")
	r.Setenv(cli.EnvHome, home)
	r.Setenv(cli.EnvCache, r.Path("till", cache))

	layout, err := seats.ReadFile(seats.HomeDir(home))
	r.Must(err)
	for i, f := range layout.Folders {
		layout.Folders[i].Path = r.Path(strings.TrimPrefix(f.Path, then))
	}
	r.Must(layout.Write(seats.HomeDir(home)))

	nodes := &ownstore.Demand{Store: ownstore.Store{Home: home, Now: r.now}}
	r.Cleanup(nodes.Close)
	r.Must(nodes.Await(r.Context()))
}

// startNetwork becomes the machine "till", and runs the nodes in the folder "net".
func (r unpackedRelease) startNetwork(cache string) {
	net, err := testnet.Reopen(r.Context(), testnet.Config{Dir: r.Path("net"), Clock: func(string) func() time.Time { return r.now }})
	r.Must(err)
	r.Cleanup(func() { r.Must(net.Down(context.Background())) })

	home := local.Home{Dir: r.Path("till", "home"), Cache: r.Path("till", cache)}
	r.Setenv(cli.EnvHome, home.Dir)
	r.Setenv(cli.EnvCache, home.Cache)
	// The nodes have new ports, which the machine learns in this session.
	s, err := vault.Open(r.Context(), home, "shop", local.Options{Now: r.now, Bootstrap: net.Bootstrap()})
	r.Must(err)
	defer s.Close()
	_, err = s.Replica.Sync(r.Context())
	r.Must(err)
}

func (r unpackedRelease) wantNumbered(dir string, count int, format string) {
	for i := 1; i <= count; i++ {
		if got := r.Read(fmt.Sprint(dir, "/", i)); got != fmt.Sprintf(format, i) {
			r.Errorf("%s/%d has %q", dir, i, got)
		}
	}
}

// serve returns when a gateway takes writes.
func (r unpackedRelease) serve() (endpoint string, stop func()) {
	ctx, cancel := context.WithTimeout(r.Context(), backgroundLimit)
	printed, out := io.Pipe()
	a, _, _ := clitest.New()
	a.Now = r.now
	a.Out, a.Err = out, os.Stderr
	var running sync.WaitGroup
	running.Go(func() {
		defer out.Close()
		root.Execute(ctx, []string{"serve", "s3", "--json", "--listen", "127.0.0.1:0"}, a)
	})
	var state struct {
		Endpoint string
		Writable bool
	}
	for messages := json.NewDecoder(printed); state.Endpoint == "" || !state.Writable; {
		r.Must(messages.Decode(&state))
	}
	running.Go(func() { _, _ = io.Copy(io.Discard, printed) }) // it ends with the gateway
	return state.Endpoint, func() { cancel(); running.Wait() }
}

// request returns the answer's status and body.
func (r unpackedRelease) request(key aws.Credentials, method, url, body string) string {
	const unsigned = "UNSIGNED-PAYLOAD"
	request, err := http.NewRequestWithContext(r.Context(), method, url, strings.NewReader(body))
	r.Must(err)
	request.Header.Set("X-Amz-Content-Sha256", unsigned)
	r.Must(v4.NewSigner().SignHTTP(r.Context(), key, request, unsigned, "s3", "us-east-1", r.now()))
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	r.Must(err)
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	r.Must(err)
	return response.Status + " " + string(answer)
}
