//go:build slow

package browse

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"holdfast/snapshot"
	"holdfast/vault/view/treetest"
)

const markup = `<img src=x onerror="alert(1)"> #?%.html`

func shop() *treetest.Vault {
	v := &treetest.Vault{}
	var many []snapshot.Node
	for i := range pageRows + 1 {
		many = append(many, v.File(fmt.Sprintf("%04d", i)))
	}
	lost := v.Dir("lost", v.File("z"))
	v.Add(v.Dir("shop", v.File("bill.pdf", "old"))).Info.Host = markup
	v.Add(
		v.Dir("shop", v.File("bill.pdf", "0123", "4567"), v.File(markup, "<script>alert(1)</script>"), v.File(`..\up`), v.File("\xff", "odd"), treetest.Link("link", "bill.pdf")),
		v.Dir("damaged", v.File("late", strings.Repeat("a", 1<<20), "gone"), v.File("start", "gone")), v.Dir("many", many...), lost,
	)
	v.Lose(lost.Tree)
	v.Lose(v.Put([]byte("gone")))
	return v
}

func serve(t *testing.T, v *treetest.Vault) string {
	s, err := Listen(t.Context(), "localhost:0")
	if err != nil {
		t.Fatal(err)
	}
	tr, ended := v.Serve(t), make(chan error)
	go func() { ended <- s.Serve(t.Context(), tr) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return s.URL()
}

func ask(method, url, header string) (*http.Response, string, error) {
	r, _ := http.NewRequest(method, url, nil)
	if name, value, ok := strings.Cut(header, ": "); ok {
		r.Header.Set(name, value)
		r.Host = r.Header.Get("Host")
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, "", err
	}
	defer answer.Body.Close()
	p, err := io.ReadAll(answer.Body)
	return answer, string(p), err
}

func TestListensOnLoopbackOnly(t *testing.T) {
	for _, address := range []string{":0", "0.0.0.0:0", "[::]:0", "127.0.0.1"} {
		if _, err := Listen(t.Context(), address); !errors.Is(err, ErrAddress) {
			t.Errorf("%s: %v", address, err)
		}
	}
}

func TestAnswers(t *testing.T) {
	home := serve(t, shop())
	for _, c := range []struct {
		method, path, header string
		status               int
		has                  string
	}{
		{"GET", "latest/shop/bill.pdf", "Range: bytes=3-5", 206, "345"},
		{"GET", "latest/shop/bill.pdf", "Range: bytes=0-1,3-5", 200, "01234567"},
		{"GET", "latest/shop/bill.pdf", `If-Match: "other"`, 412, ""},
		{"GET", "latest/shop/%FF", "", 200, "odd"},
		{"GET", "latest/shop/link", "", 404, "restore"},
		{"GET", "latest/shop/../shop", "", 404, "no such"},
		{"GET", "latest/damaged/start", "", 502, "cannot read"},
		{"GET", "latest/lost", "", 502, "cannot read"},
		{"GET", "latest?zip", "", 502, "cannot read"},
		{"GET", "?zip", "", 400, "snapshot"},
		{"GET", "latest/many", "", 200, "?skip=500"},
		{"GET", "latest/many?skip=500", "", 200, ">0500<"},
		{"GET", "latest/many?q=0", "", 200, "stopped early"},
		{"GET", "", "Host: localhost.invalid", 403, "loopback"},
		{"GET", "", "Host: localhost:1", 200, "Snapshots of shop"},
		{"PUT", "latest/new", "", 405, "read-only"},
		{"DELETE", "latest/shop", "", 405, "read-only"},
		{"PROPFIND", "", "Depth: 1", 207, "/latest/</D:href>"},
		{"PROPFIND", "latest/damaged/", "Depth: 1", 207, "length>4<"},
		{"PROPFIND", "latest/shop/bill.pdf", "Depth: 0", 207, "length>8<"},
		{"PROPFIND", "latest/lost", "Depth: 1", 502, "cannot read"},
		{"PROPFIND", "", "Depth: infinity", 403, "Depth"},
	} {
		answer, body, err := ask(c.method, home+c.path, c.header)
		if err != nil || answer.StatusCode != c.status || !strings.Contains(body, c.has) {
			t.Errorf("%+v: %v, %v, %.300s", c, answer, err, body)
		}
	}
	for _, method := range []string{"GET", "PROPFIND"} {
		if _, body, err := ask(method, strings.TrimSuffix(home, "/")+"x/latest/shop/bill.pdf", "Depth: 0"); err != nil || !strings.Contains(body, "whole address") {
			t.Errorf("%s with a wrong secret: %v, %.300s", method, err, body)
		}
	}
}

func TestStoredFilesAreNeverShown(t *testing.T) {
	var v treetest.Vault
	v.Add(v.File("index.html", "<script></script>"))
	answer, _, err := ask("GET", serve(t, &v)+"latest/index.html", "")
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"Content-Type": opaque, "Content-Disposition": "attachment", "Content-Security-Policy": "sandbox;", "X-Content-Type-Options": "nosniff"} {
		if got := answer.Header.Get(name); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestIncompleteDownloadsFail(t *testing.T) {
	home := serve(t, shop())
	for _, path := range []string{"latest/damaged/late", "latest/damaged?zip"} {
		if _, body, err := ask("GET", home+path, ""); err == nil {
			t.Errorf("%s ended well after %d bytes", path, len(body))
		}
	}
}

func TestZip(t *testing.T) {
	_, body, _ := ask("GET", serve(t, shop())+"latest/shop?zip", "")
	z, err := zip.NewReader(strings.NewReader(body), int64(len(body)))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"shop/bill.pdf": "01234567", "shop/..%5Cup": "", "shop/link": "bill.pdf"} {
		if p, err := fs.ReadFile(z, name); err != nil || string(p) != want {
			t.Errorf("%s: %q, %v", name, p, err)
		}
	}
}

func TestZipNamesStayApart(t *testing.T) {
	names := map[string]string{
		`a\b`: "%-%-a%5Cb", "a%5Cb": "a%5Cb", "%-a%5Cb": "%-a%5Cb",
		`\%5C`: "%5C%255C", `%5C\`: "%255C%5C", " ": "%-%20", "%20": "%20",
	}
	var v treetest.Vault
	var nodes []snapshot.Node
	for stored := range names {
		nodes = append(nodes, v.File(stored, stored))
	}
	v.Add(nodes...)
	_, body, _ := ask("GET", serve(t, &v)+"latest?zip", "")
	z, err := zip.NewReader(strings.NewReader(body), int64(len(body)))
	if err != nil {
		t.Fatal(err)
	}
	for stored, name := range names {
		if p, err := fs.ReadFile(z, "latest/"+name); err != nil || string(p) != stored {
			t.Errorf("%s: %q, %v", name, p, err)
		}
	}
}

func FuzzNothingWithoutTheSecret(f *testing.F) {
	var v treetest.Vault
	v.Add(v.File("f", "x"))
	h := newHandler(v.Serve(f), "s3cret")
	for _, path := range []string{"/", "/latest/f", "/s3cre/latest/f", "/s3crets/", "/assets/style.css", "/s3cret/"} {
		f.Add("GET", path, "skip=9223372036854775807")
		f.Add("PROPFIND", path, "q=[")
	}
	f.Fuzz(func(t *testing.T, method, path, query string) {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "http://localhost/", nil)
		r.Method, r.URL.Path, r.URL.RawQuery = method, path, query
		h.ServeHTTP(w, r)
		if !strings.Contains(path+"/", "s3cret/") && (w.Code != 404 && method != "OPTIONS" || strings.Contains(w.Body.String(), "s3cret")) {
			t.Errorf("%d %s", w.Code, w.Body)
		}
	})
}
