//go:build slow

package pointer

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p"
)

var owner, stranger = ident.NewPrivateKey([32]byte{1}), ident.NewPrivateKey([32]byte{2})

func signed(t testing.TB, by ident.PrivateKey, port int) Pointer {
	var addrs []string
	for i := range MaxAddrs + 1 {
		addrs = append(addrs, p2p.JoinAddr(fmt.Sprint("/ip4/127.0.0.1/tcp/", port+i), owner.Public()))
	}
	p, err := Sign(by, addrs, time.Unix(int64(port), 0))
	if err != nil || len(p.Addrs) != MaxAddrs {
		t.Fatal(p.Addrs, err)
	}
	return p
}

// zone is a resolver.
type zone map[string][]string

func (z zone) LookupTXT(ctx context.Context, name string) ([]string, error) {
	if _, limited := ctx.Deadline(); !limited {
		return nil, errors.New("no time limit")
	}
	return z[name], nil
}

func fetch(t *testing.T, dns Resolver, text string) ([]Pointer, error) {
	at, err := ParsePlace(text)
	if err != nil {
		t.Fatal(err)
	}
	return Fetch(t.Context(), dns, at)
}

// A stranger's newer pointers do not crowd out the owner's. They are hints while the owner is unknown.
func TestOnlyTheOwnersPointerCounts(t *testing.T) {
	own, foreign := signed(t, owner, 1000), signed(t, stranger, 2000)
	records := append(slices.Repeat([]string{foreign.String()}, maxUsed), "v=spf1 -all", prefix+"damaged", strings.NewReplacer(`"`, "", " ", "").Replace(own.TXT()))
	dns := zone{"shop.test.": records}
	found, err := fetch(t, dns, "shop.test")
	if err != nil {
		t.Fatal(err)
	}
	if addrs, err := Addresses(found, owner.Public()); err != nil || !slices.Equal(addrs, own.Addrs) {
		t.Errorf("with the owner: %q, %v", addrs, err)
	}
	if addrs, err := Addresses(found, ident.PublicKey{}); err != nil || len(addrs) != maxUsed*MaxAddrs {
		t.Errorf("as hints: %q, %v", addrs, err)
	}
	if _, err := Addresses(found[:1], owner.Public()); !errors.Is(err, ErrForeign) {
		t.Errorf("a stranger's: %v", err)
	}
	if _, err := fetch(t, dns, "empty.test"); !errors.Is(err, ErrNone) {
		t.Errorf("no record: %v", err)
	}
}

func TestLimitsOfAURL(t *testing.T) {
	text := signed(t, owner, 1000).String()
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("another server was asked without https") }))
	defer other.Close()
	mux := http.NewServeMux()
	mux.HandleFunc("/page", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, "<pre>%s</pre>", text) })
	mux.HandleFunc("/long", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, strings.Repeat(" ", maxAnswer), text) })
	mux.HandleFunc("/gone", func(w http.ResponseWriter, _ *http.Request) { http.Error(w, text, http.StatusGone) })
	for from, to := range map[string]string{"/moved": "/page", "/loop": "/loop", "/away": other.URL} {
		mux.Handle(from, http.RedirectHandler(to, http.StatusFound))
	}
	server := httptest.NewServer(mux)
	defer server.Close()
	for path, want := range map[string]string{"/page": "<nil>", "/moved": "<nil>", "/long": "no pointer", "/gone": "410", "/loop": "3 redirects", "/away": "without https"} {
		if _, err := fetch(t, nil, server.URL+path); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestNoPlace(t *testing.T) {
	for _, text := range []string{"", "shop", "127.0.0.1", "file:///pointer", "https://", "https://anna:secret@shop.test/", "shop.test/pointer"} {
		if _, err := ParsePlace(text); !errors.Is(err, ErrPlace) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzIn(f *testing.F) {
	f.Add(signed(f, owner, 1000).String())
	f.Fuzz(func(t *testing.T, text string) {
		for _, p := range In(text) {
			if again := In(p.String()); len(p.Addrs) > MaxAddrs || len(again) != 1 || !slices.Equal(again[0].Addrs, p.Addrs) {
				t.Errorf("%q does not read back", p.Addrs)
			}
		}
	})
}
