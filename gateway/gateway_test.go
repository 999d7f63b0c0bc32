package gateway

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"holdfast/bucket/table"
	"holdfast/erasure"
	"holdfast/gateway/bucketvault"
	"holdfast/gateway/s3"
	"holdfast/internal/bg"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/reference"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/local"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func get(t *testing.T, url, host string) (status int, body string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	check(t, err)
	r.Host = host
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
	check(t, err)
	defer response.Body.Close()
	p, err := io.ReadAll(response.Body)
	check(t, err)
	return response.StatusCode, string(p)
}

var errKnown = errors.New("a refusal that both sides know")

// echo copies as many bytes as it is asked to, and refuses if that is not all.
func echo() Task[int64, int64] {
	return Task[int64, int64]{Name: "echo", Run: func(_ context.Context, _ *bucketvault.Store, most int64, s Streams) (int64, error) {
		n, err := io.Copy(s.Output, io.LimitReader(s.Input, most))
		if err == nil && n == most {
			err = fmt.Errorf("too long: %w", errKnown)
		}
		return n, err
	}}
}

// One network serves all steps, because it takes seconds to make.
func TestGatewayWaitsForTheNetworkAndRunsTasks(t *testing.T) {
	effort.Slow(t)
	ctx, dir := t.Context(), t.TempDir()
	network, err := testnet.InProcess(ctx, testnet.Config{Dir: filepath.Join(dir, "net"), Nodes: 4, Operators: 4})
	check(t, err)
	t.Cleanup(func() { check(t, network.Down(context.Background())) })
	c := Config{Home: local.Home{Dir: filepath.Join(dir, "home"), Cache: filepath.Join(dir, "cache")}, Name: "shop", Errors: []error{errKnown}}
	_, _, err = vault.Create(ctx, c.Home, vault.CreateOptions{
		Name: c.Name, Bootstrap: network.Bootstrap(), Code: erasure.Code{K: 2, N: 4}, Rights: ledger.Full, Device: "one", KeepKit: func(local.Kit) error { return nil },
	})
	check(t, err)
	for _, name := range network.Names() {
		_, err := network.Break(ctx, testnet.Kill, name)
		check(t, err)
	}

	c.Monitor = "nowhere"
	if _, err := New(ctx, c); !errors.Is(err, ErrMonitor) {
		t.Errorf("an invalid address for metrics: %v", err)
	}
	c.Monitor = "127.0.0.1:0"
	g, err := New(ctx, c)
	check(t, err)
	g.tasks = append(g.tasks, echo())
	t.Cleanup(func() { _ = g.Close(context.Background()) })
	l, err := Listen(ctx, Address{Listen: "127.0.0.1:0"}, nil)
	check(t, err)
	door, err := g.S3(l, S3{Anonymous: true})
	check(t, err)
	status, err := g.Start(ctx, door)
	if err != nil || status.Ready {
		t.Fatalf("without a network: %+v, %v", status, err)
	}
	for url, want := range map[string]int{door.URL + "/_livez": 200, door.URL + "/_readyz": 503, door.URL + "/photos/a": 503, g.AdminURL() + "/readyz": 503} {
		if got, body := get(t, url, ""); got != want {
			t.Errorf("%s without a network: %d, %s", url, got, body)
		}
	}
	if _, err := New(ctx, c); !errors.As(err, new(*RunningError)) {
		t.Errorf("a second gateway: %v", err)
	}
	client, err := Connect(ctx, c)
	check(t, err)
	if _, err := ListBuckets().Do(ctx, client, struct{}{}, Streams{}); !errors.Is(err, table.ErrUnavailable) {
		t.Errorf("a task without a network: %v", err)
	}

	for _, name := range network.Names() {
		_, err := network.Heal(ctx, name)
		check(t, err)
	}
	for end := time.Now().Add(4 * time.Minute); !g.Status().Ready; bg.Sleep(ctx, 50*time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("the network is back: %+v", g.Status())
		}
	}
	if _, body := get(t, door.URL+"/_readyz", "photos.localhost"); !strings.Contains(body, "<Error>") {
		t.Errorf("a key below a bucket's host name got: %s", body)
	}
	if got, _ := get(t, g.AdminURL()+"/metrics", "example.com"); got != http.StatusForbidden {
		t.Errorf("a foreign host name: %d", got)
	}
	checkLog(t, g)
	checkTasks(t, client)
	checkMonitor(t, g)
}

// The second address answers under any host name, and has no route to the tasks.
func checkMonitor(t *testing.T, g *Gateway) {
	for path, want := range map[string]int{"/livez": 200, "/readyz": 200, "/metrics": 200, taskPath + "echo": 404} {
		if got, body := get(t, g.MonitorURL()+path, "gateway.example"); got != want {
			t.Errorf("%s at the second address: %d, %s", path, got, body)
		}
	}
	if got, _ := get(t, g.AdminURL()+taskPath+"echo", ""); got != http.StatusMethodNotAllowed {
		t.Errorf("the admin listener does not know the path of tasks: %d", got)
	}
}

func checkTasks(t *testing.T, client *Client) {
	ctx, sent := t.Context(), make([]byte, 20<<20) // more than sockets buffer
	rand.Read(sent)
	var got bytes.Buffer
	if n, err := echo().Do(ctx, client, 1<<30, Streams{bytes.NewReader(sent), &got}); err != nil || n != int64(len(sent)) || !bytes.Equal(got.Bytes(), sent) {
		t.Errorf("streams in both directions: %d bytes, %v", n, err)
	}
	if n, err := echo().Do(ctx, client, 5, Streams{Input: bytes.NewReader(sent)}); n != 5 || !errors.Is(err, errKnown) || errors.Is(err, table.ErrFull) {
		t.Errorf("a refusal before the end of the input: %d, %v", n, err)
	}
	broken := io.MultiReader(bytes.NewReader(sent[:1<<20]), iotest.ErrReader(os.ErrPermission))
	if _, err := echo().Do(ctx, client, 1<<30, Streams{Input: broken}); !errors.Is(err, os.ErrPermission) {
		t.Errorf("input that fails: %v", err)
	}
	if _, err := (Task[int64, int64]{Name: "newer"}).Do(ctx, client, 0, Streams{}); !errors.Is(err, ErrOtherVersion) {
		t.Errorf("an unknown task: %v", err)
	}
	client.running.Token = "wrong"
	if n, err := echo().Do(ctx, client, 5, Streams{Input: strings.NewReader("abc")}); err == nil || n != 0 {
		t.Errorf("a wrong token: %d, %v", n, err)
	}
}

func TestMetricReference(t *testing.T) {
	var s Status
	s.Commit.Time = time.Unix(1e9, 0)
	s.LogAges = map[string]time.Duration{"postgresql": time.Second}
	m := newMeters(func() Status { return s }, "test")
	m.count(s3.Record{Operation: "GetObject", Status: 200})
	served, err := reference.Gathered(m.registry)
	check(t, err)
	reference.CheckPart(t, "metrics.md", "gateway", served.Table())
}
