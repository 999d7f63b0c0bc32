package reach

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
)

var endpoints = map[string]string{
	"Shop.Example.NET.:4820": "shop.example.net:4820", "/ip4/192.168.1.5/tcp/4820": "192.168.1.5:4820", "/dns4/nas/tcp/1": "nas:1",
	"/ip6/2001:DB8::1/tcp/7": "[2001:db8::1]:7", "[::ffff:10.0.0.1]:7": "10.0.0.1:7",
	"shop": "", "shop:0": "", "shop:65536": "", ":7": "", "0.0.0.0:7": "", "224.0.0.1:7": "", "[fe80::1]:7": "", "169.254.1.1:7": "",
	"2130706433:7": "", "a,b:7": "", "a\x1b:7": "", "-a:7": "", "[2001:db8::1%eth0]:7": "",
}

func TestParseEndpoint(t *testing.T) {
	for text, want := range endpoints {
		if e, err := ParseEndpoint(text); (err != nil) != (want == "") || err == nil && e.String() != want {
			t.Errorf("%q: %s, %v", text, e, err)
		}
	}
	if checkResolved("[fe80::1]:7") == nil || checkResolved("127.0.0.1:7") != nil {
		t.Error("a name's address is not judged as a typed one is")
	}
}

func FuzzEndpoint(f *testing.F) {
	for text := range endpoints {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		e, err := ParseEndpoint(text)
		if again, _ := ParseEndpoint(e.String()); err == nil && (again != e || strings.ContainsAny(e.String(), ", =@\x1b")) {
			t.Errorf("%q is %q, and then %q", text, e, again)
		}
		at, err := ParseListen(text)
		if again, _ := ParseListen(at.String()); err == nil && again != at {
			t.Errorf("%q is %q, and then %q", text, at, again)
		}
	})
}

func TestCompleteAsksTheRouterOnlyWhereItCanHelp(t *testing.T) {
	named, _ := ParseEndpoint("shop.example:1")
	for listen, want := range map[string]string{"7": "auto", "/ip4/0.0.0.0/tcp/7": "auto", "127.0.0.1:7": Off} {
		at, _ := ParseListen(listen)
		c, err := Config{Listen: at}.Complete(KeepPort, nil)
		announced, _ := Config{Listen: at, Announce: []Endpoint{named}}.Complete(KeepPort, nil)
		isComplete := err == nil && c.Router == want && c.Listen.Port() == 7
		if !isComplete || announced.AsksRouter() {
			t.Errorf("%s: %+v, %v", listen, c, err)
		}
	}
	for _, c := range []Config{{Router: "yes"}, {HostName: "a b"}} {
		if _, err := c.Complete(KeepPort, nil); err == nil {
			t.Errorf("%+v is accepted", c)
		}
	}
}

// upnp is a router that counts the ports it forwards.
type upnp struct{ forwarded atomic.Int64 }

const service = "urn:schemas-upnp-org:service:WANIPConnection:1"

func (r *upnp) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	_, action, _ := strings.Cut(strings.Trim(q.Header.Get("SOAPAction"), `"`), "#")
	switch action {
	case "":
		io.WriteString(w, `<root xmlns="urn:schemas-upnp-org:device-1-0"><device><serviceList><service><serviceType>`+service+
			`</serviceType><controlURL>/control</controlURL></service></serviceList></device></root>`)
		return
	case "AddPortMapping":
		r.forwarded.Store(1)
	case "DeletePortMapping":
		r.forwarded.Store(0)
	}
	fmt.Fprintf(w, `<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body><u:%[1]sResponse xmlns:u=%[2]q>`+
		`<NewExternalIPAddress>203.0.113.5</NewExternalIPAddress></u:%[1]sResponse></s:Body></s:Envelope>`, action, service)
}

func TestPortIsForwardedWhileItIsOpen(t *testing.T) {
	router := new(upnp)
	server := httptest.NewServer(router)
	defer server.Close()
	busy := netip.MustParseAddrPort(server.Listener.Addr().String())
	c, err := Config{Listen: netip.AddrPortFrom(busy.Addr(), 0), HostName: "shop.example", Router: server.URL + "/"}.Complete(busy.Port(), []uint16{busy.Port() + 1})
	if err != nil || c.Listen.Port() < busy.Port()+2 {
		t.Fatalf("%+v beside %s: %v", c, busy, err)
	}
	l, err := Listen(t.Context(), c, nil)
	if err != nil {
		t.Fatal(err)
	}
	<-l.(listener).forwarding.Asked()
	during, found := router.forwarded.Load(), Find(t.Context(), c)
	if want := fmt.Sprintf("[shop.example:%[1]d 203.0.113.5:%[1]d 127.0.0.1:%[1]d]", c.Listen.Port()); fmt.Sprint(found.Endpoints) != want || found.Scope != Public {
		t.Errorf("%+v, want %s", found, want)
	}
	l.Close()
	if _, err := l.Accept(); during != 1 || router.forwarded.Load() != 0 || err == nil {
		t.Errorf("%d ports were forwarded, and %d stay", during, router.forwarded.Load())
	}
	server.Close()
	if c.HostName = ""; Find(t.Context(), c).Scope != Machine || Find(t.Context(), c).Router == nil {
		t.Errorf("without the router: %+v", Find(t.Context(), c))
	}
}
