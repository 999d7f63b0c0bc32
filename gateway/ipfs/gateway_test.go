//go:build slow

package ipfs_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/gateway/ipfs/trustless"
)

func call(h http.Handler, method, target, body string, header ...string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(method, target, strings.NewReader(body)), httptest.NewRecorder()
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	h.ServeHTTP(w, r)
	return w
}

func TestGatewayServesOnlyWhatIsPublished(t *testing.T) {
	s, secret, open := &tabletest.Memory{}, raw("secret"), raw("open")
	h, empty := trustless.NewHandler(s, nil), trustless.NewHandler(&tabletest.Memory{}, nil)
	// Read as dag-json, this published raw block links to the secret one.
	disguised := raw(string(list(secret).Data))
	root := list(open, disguised)
	store(t, s, carOf(secret))
	store(t, s, carOf(root, open, disguised))
	absent := func(paths ...string) {
		t.Helper()
		for _, path := range paths {
			for _, format := range []string{"raw", "car"} {
				target := "/ipfs/" + path + "?format=" + format
				got, want := call(h, "GET", target, ""), call(empty, "GET", target, "")
				if got.Code != 404 || fmt.Sprint(got.Header(), got.Body) != fmt.Sprint(want.Header(), want.Body) {
					t.Errorf("%s: %d %s", target, got.Code, got.Body)
				}
			}
		}
	}
	absent(root.CID.String(), open.CID.String())
	must(ipfs.Publish(t.Context(), s, root.CID))
	if got := call(h, "GET", "/ipfs/"+open.CID.String(), "", "Accept", "application/vnd.ipld.raw"); got.Body.String() != "open" {
		t.Errorf("%d %s", got.Code, got.Body)
	}
	absent(secret.CID.String(), list(secret).CID.String()+"/0")
	server := httptest.NewServer(h)
	defer server.Close()
	if resp, err := http.Get(server.URL + "/ipfs/" + list(secret).CID.String() + "?format=car"); err == nil {
		resp.Body.Close()
		t.Error("a CAR that leads out of what is published was not broken off")
	}
	must(ipfs.Publish(t.Context(), s, disguised.CID))
	check(t, ipfs.Unpublish(t.Context(), s, root.CID))
	absent(root.CID.String(), open.CID.String())
	if got := call(h, "HEAD", "/ipfs/"+disguised.CID.String()+"?format=raw", ""); got.Code != 200 {
		t.Error(got.Code)
	}
}

func TestAViewOfThePastServesOnlyWhatIsStillPublished(t *testing.T) {
	past, present := &tabletest.Memory{}, &tabletest.Memory{}
	menu, wages, later := raw("menu"), raw("wages"), raw("later")
	for _, s := range []*tabletest.Memory{past, present} {
		for _, b := range []dag.Block{menu, wages, later} {
			store(t, s, carOf(b))
		}
		must(ipfs.Publish(t.Context(), s, menu.CID))
	}
	must(ipfs.Publish(t.Context(), past, wages.CID))
	must(ipfs.Publish(t.Context(), present, later.CID))
	h := trustless.NewHandler(past, nil)
	h.LimitTo(present)
	for root, want := range map[string]int{menu.CID.String(): 200, wages.CID.String(): 404, later.CID.String(): 404} {
		if got := call(h, "GET", "/ipfs/"+root+"?format=raw", ""); got.Code != want {
			t.Errorf("%s gets %d, and not %d", root, got.Code, want)
		}
	}
}

type slowClient struct{ *httptest.ResponseRecorder }

func (c slowClient) Write(p []byte) (int, error) {
	time.Sleep(time.Second)
	return c.ResponseRecorder.Write(p)
}

func TestSlowClientsOfTheGatewayDelayNoOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, a, b := &tabletest.Memory{}, raw(strings.Repeat("a", 100_000)), raw("b")
		root := store(t, s, carOf(list(a, b), a, b)).Root
		must(ipfs.Publish(t.Context(), s, root))
		h := trustless.NewHandler(s, nil)
		h.SpoolDir = t.TempDir()
		for _, target := range []string{"/ipfs/" + root.String() + "?format=car", "/ipfs/" + a.CID.String() + "?format=raw"} {
			want := call(h, "GET", target, "").Body.String()
			var running sync.WaitGroup
			for range 50 {
				running.Go(func() {
					w := slowClient{httptest.NewRecorder()}
					if h.ServeHTTP(w, httptest.NewRequest("GET", target, nil)); w.Body.String() != want {
						t.Errorf("a slow client got %d bytes of %d", w.Body.Len(), len(want))
					}
				})
			}
			synctest.Wait()
			if began := time.Now(); call(h, "GET", target, "").Body.String() != want || len(want) < 100_000 || time.Since(began) > 0 {
				t.Errorf("%s took %v, or has wrong bytes", target, time.Since(began))
			}
			running.Wait()
		}
	})
}

func TestGatewayScopes(t *testing.T) {
	s := &tabletest.Memory{}
	root := store(t, s, kuboCAR()).Root
	must(ipfs.Publish(t.Context(), s, root))
	h, base := trustless.NewHandler(s, nil), "/ipfs/"+root.String()+"/x/"
	for query, want := range map[string]string{ // the blocks, and the file's bytes in them
		"files/letters?dag-scope=block":           "4 ",
		"files/letters?dag-scope=entity":          "14 abcdefghijklmnopqrstuvwxyz",
		"files/letters?entity-bytes=11:12":        "8 ijklmnop",
		"files/letters?entity-bytes=-2:*":         "6 yz",
		"files/letters?entity-bytes=0:-23":        "6 abcd",
		"files/letters?entity-bytes=26:*":         "4 ",
		"files/same?entity-bytes=1:9":             "5 xxxx",
		"files/same?car-dups=y":                   "7 xxxxxxxxxxxx",
		"files?dag-scope=entity&entity-bytes=0:1": "3 ",
		"b?":  "3 ",
		"zz?": "2 ",
	} {
		blocks, text := 0, ""
		_, err := dag.ReadCAR(call(h, "GET", base+query+"&format=car", "").Body, dag.Limits{}, func(b dag.Block) error {
			if blocks++; b.CID.Type() == cid.DagProtobuf && len(b.Data) < 20 {
				text += string(b.Data[6 : 6+b.Data[5]])
			}
			return nil
		})
		if got := fmt.Sprint(blocks, " ", text); err != nil || got != want {
			t.Errorf("%s: %s, %v", query, got, err)
		}
	}
	for query, want := range map[string]int{
		"b": 406, "b?format=tar": 406, "b?format=car&dag-scope=x": 400, "b?format=car&entity-bytes=2:1": 400,
		"b?format=car&car-version=2": 400, "c?format=car": 404,
	} {
		if got := call(h, "GET", base+query, "").Code; got != want {
			t.Errorf("%s: %d", query, got)
		}
	}
	head := call(h, "HEAD", base+"b", "", "Accept", "application/vnd.ipld.raw;q=0.5, application/vnd.ipld.car;dups=y")
	if head.Body.Len() != 0 || head.Header().Get("Content-Type") != "application/vnd.ipld.car; version=1; order=dfs; dups=y" {
		t.Error(head.Header())
	}
	if got := call(h, "GET", head.Header().Get("Content-Location"), "", "If-None-Match", head.Header().Get("Etag")); got.Code != 304 {
		t.Error(got.Code)
	}
}

func TestGatewayQuotesFileNames(t *testing.T) {
	h := trustless.NewHandler(&tabletest.Memory{}, nil)
	for query, want := range map[string]string{
		"format=car":                        `attachment; filename="bafkqaaa.car"`,
		"format=raw&filename=a.bin":         `attachment; filename="a.bin"`,
		"format=raw&filename=%22%C3%BC+%0A": `attachment; filename="__ _"; filename*=UTF-8''%22%C3%BC%20%0A`,
	} {
		got := call(h, "GET", "/ipfs/bafkqaaa?"+query, "").Header()
		if got.Get("Content-Disposition") != want || got.Get("Ipfs-Uri") != "ipfs://bafkqaaa" {
			t.Errorf("%s: %s", query, got)
		}
	}
}
