//go:build slow

package ipfs_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/pinning"
	"holdfast/gateway/ipfs/trustless"
)

type apiPin struct {
	RequestID, Status, Created string
	Pin                        struct{ Name string }
	Info                       struct {
		Details string `json:"status_details"`
	}
}

type api struct {
	*pinning.Service
	token string
}

func newAPI(c pinning.Config) api {
	k := accesskeys.Generate("laptop")
	tokens := must(accesskeys.NewSet(k))
	c.Tokens = func() *accesskeys.Set { return tokens }
	return api{pinning.New(c), pinning.Token(k)}
}

func (a api) do(t *testing.T, method, target, body string, want int) (answer struct {
	apiPin
	Count   int
	Results []apiPin
},
) {
	t.Helper()
	got := call(a, method, target, body, "Authorization", "Bearer "+a.token)
	if got.Code != want {
		t.Fatalf("%s %s: %d %s", method, target, got.Code, got.Body)
	}
	if got.Body.Len() > 0 {
		check(t, json.Unmarshal(got.Body.Bytes(), &answer))
	}
	return answer
}

func TestPinsNeedAToken(t *testing.T) {
	a := newAPI(pinning.Config{Store: &tabletest.Memory{}})
	a.do(t, "GET", "/pins", "", 200)
	id, _, _ := strings.Cut(a.token, ".")
	for _, a.token = range []string{"", id, id + ".", a.token + "x", pinning.Token(accesskeys.Generate("laptop"))} {
		a.do(t, "GET", "/pins", "", 401)
	}
}

func TestPinningAPI(t *testing.T) {
	now := time.Now()
	s := &tabletest.Memory{Now: func() time.Time { return now }}
	a := newAPI(pinning.Config{Store: s})
	body := func(name string) string {
		return fmt.Sprintf(`{"cid":"%s","name":%q,"meta":{"of":%[2]q}}`, raw(name).CID, name)
	}
	one, two := a.do(t, "POST", "/pins", body("One"), 202), a.do(t, "POST", "/pins", body("two"), 202)
	three := a.do(t, "POST", "/pins", body("old"), 202)
	a.do(t, "POST", "/pins/"+three.RequestID, body("three"), 202)
	for query, want := range map[string]string{
		"": "3 three two One", "limit=1": "3 three", "before=" + two.Created: "1 One", "after=" + one.Created: "2 three two",
		"name=one": "0", "name=one&match=iexact": "1 One", "name=o&match=partial": "1 two", "name=o&match=ipartial": "2 two One",
		"cid=" + raw("two").CID.String(): "1 two", "meta=" + url.QueryEscape(`{"of":"two"}`): "1 two",
	} {
		page := a.do(t, "GET", "/pins?status=queued,failed&"+query, "", 200)
		got := fmt.Sprint(page.Count)
		for _, p := range page.Results {
			got += " " + p.Pin.Name
		}
		if got != want {
			t.Errorf("%s: %s", query, got)
		}
	}
	if a.do(t, "GET", "/pins", "", 200).Count != 0 {
		t.Error("queued pins are listed as pinned")
	}
	for _, query := range []string{"limit=0", "limit=1001", "status=x", "match=x", "cid=x", "before=x", "meta=x"} {
		a.do(t, "GET", "/pins?"+query, "", 400)
	}
	for _, bad := range []string{"", `{"cid":"x"}`, body(strings.Repeat("x", 256))} {
		a.do(t, "POST", "/pins", bad, 400)
	}
	a.do(t, "DELETE", "/pins/"+one.RequestID, "", 202)
	for _, method := range []string{"GET", "POST", "DELETE"} {
		a.do(t, method, "/pins/"+one.RequestID, body("x"), 404)
	}
	for header, valid := range map[string]bool{"Accept": true, "X-Forwarded-For": false} {
		call(a, "POST", "/pins", body("x"), "Authorization", "Bearer "+a.token, header, "x")
		id := a.do(t, "GET", "/pins?status=queued", "", 200).Results[0].RequestID
		if p := must(ipfs.GetPin(t.Context(), s, id)); p.From.IsValid() != valid {
			t.Errorf("with %s, the request is from %s", header, p.From)
		}
	}
	s.Fail(tabletest.Faults{Write: table.ErrFull})
	a.do(t, "POST", "/pins", body("x"), 409)
}

type originFunc func(context.Context, []cid.Cid, func(cid.Cid, []byte) error) error

func (f originFunc) Fetch(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) error {
	return f(ctx, want, got)
}

func TestPinResumes(t *testing.T) {
	s, leaf, stuck, finished := &tabletest.Memory{}, raw("a"), make(chan struct{}), make(chan ipfs.Pin, 1)
	root := list(leaf)
	start := func(origin originFunc) (api, func()) {
		a := newAPI(pinning.Config{
			Store: s, Finished: func(p ipfs.Pin) { finished <- p },
			Origins: func(ipfs.Pin) ([]ipfs.Origin, func()) { return []ipfs.Origin{origin}, func() {} },
		})
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { a.Run(ctx) })
		return a, func() { cancel(); running.Wait() }
	}
	a, stop := start(func(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) error {
		if want[0] == root.CID {
			return got(root.CID, root.Data)
		}
		close(stuck)
		<-ctx.Done()
		return ctx.Err()
	})
	path := "/pins/" + a.do(t, "POST", "/pins", fmt.Sprintf(`{"cid":"%s"}`, root.CID), 202).RequestID
	<-stuck
	if got := a.do(t, "GET", path, "", 200).Status; got != "pinning" {
		t.Error(got)
	}
	stop()
	a, stop = start(func(_ context.Context, _ []cid.Cid, got func(cid.Cid, []byte) error) error {
		return got(leaf.CID, leaf.Data)
	})
	defer stop()
	if p := <-finished; p.Blocks != 2 || a.do(t, "GET", path, "", 200).Status != "pinned" {
		t.Errorf("%+v", p)
	}
}

func TestFetchFromGateways(t *testing.T) {
	from := &tabletest.Memory{}
	root := store(t, from, kuboCAR()).Root
	must(ipfs.Publish(t.Context(), from, root))
	gateway := trustless.NewHandler(from, nil)
	only := func(format string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Get("format") == format {
				gateway.ServeHTTP(w, r)
			}
		}
	}
	var strayed atomic.Bool
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { strayed.Store(true) }))
	defer other.Close()
	silent := func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
	for _, c := range []struct {
		serve        http.HandlerFunc
		stall, limit time.Duration
		status       ipfs.Status
		why          string
	}{
		{only("car"), time.Hour, 0, ipfs.Pinned, ""},
		{only("raw"), time.Hour, 0, ipfs.Pinned, ""},
		{only("neither"), time.Hour, 0, ipfs.Failed, "does not match its hash"},
		{http.NotFound, time.Hour, 0, ipfs.Failed, root.String() + " is missing"},
		{http.RedirectHandler(other.URL, 302).ServeHTTP, time.Hour, 0, ipfs.Failed, "redirects to another host"},
		{silent, time.Millisecond, 0, ipfs.Queued, "has sent no block for 1ms"},
		{silent, time.Hour, time.Millisecond, ipfs.Failed, "not complete after 1ms"},
	} {
		s, server := &tabletest.Memory{}, httptest.NewServer(c.serve)
		p := must(ipfs.Queue(t.Context(), s, ipfs.Pin{Root: root}, ""))
		broken := originFunc(func(context.Context, []cid.Cid, func(cid.Cid, []byte) error) error {
			return &ipfs.Fault{Err: errors.New("refused"), Lasting: true}
		})
		origins := []ipfs.Origin{broken, &trustless.Origin{Gateway: must(trustless.ParseGateway(server.URL)), Root: root, Stall: c.stall}}
		_, _, err := (&ipfs.Fetching{Store: s, Limits: ipfs.FetchLimits{Time: c.limit}}).Attempt(t.Context(), p, origins)
		check(t, err)
		server.Close()
		if p = must(ipfs.GetPin(t.Context(), s, p.ID)); p.Status != c.status || !strings.Contains(p.Why, c.why) {
			t.Errorf("want %q: %+v", c.why, p)
		}
	}
	if strayed.Load() {
		t.Error("a redirect to another host was followed")
	}
}

func TestNothingIsCalledAbsentInAnOutage(t *testing.T) {
	s := &tabletest.Memory{}
	p, a := store(t, s, carOf(raw("a"))), newAPI(pinning.Config{Store: s})
	s.Fail(tabletest.Faults{Unsure: true})
	for path, want := range map[string]int{"/pins": 200, "/pins/" + p.ID: 200, "/pins/other": 503, "/pins?name=other": 503} {
		a.do(t, "GET", path, "", want)
	}
	if got := call(trustless.NewHandler(s, nil), "GET", "/ipfs/"+raw("b").CID.String()+"?format=raw", ""); got.Code != 503 {
		t.Error(got.Code)
	}
}

func TestATokenThatIsRemovedDuringARequestChangesNothing(t *testing.T) {
	store := &tabletest.Memory{}
	a := newAPI(pinning.Config{Store: store})
	k := accesskeys.Generate("stolen")
	tokens := must(accesskeys.NewSet(k))
	once := func() (present *accesskeys.Set) {
		present, tokens = tokens, &accesskeys.Set{}
		return present
	}
	thief := api{pinning.New(pinning.Config{Store: store, Tokens: once}), pinning.Token(k)}
	thief.do(t, "POST", "/pins", `{"cid":"bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"}`, 401)
	if n := a.do(t, "GET", "/pins?status=queued", "", 200).Count; n != 0 {
		t.Errorf("%d pins are queued", n)
	}
}
