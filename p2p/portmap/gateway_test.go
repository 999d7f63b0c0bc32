package portmap

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

// router is one that speaks UPnP, on loopback.
type router struct {
	mu      sync.Mutex
	outside string
	ports   map[string]string // its own -> where they lead
	forever bool              // it knows no end of a mapping
}

const description = `<?xml version="1.0"?><root xmlns="urn:schemas-upnp-org:device-1-0"><device>
<deviceType>urn:schemas-upnp-org:device:InternetGatewayDevice:1</deviceType><deviceList><device><deviceType>urn:schemas-upnp-org:device:WANDevice:1</deviceType>
<deviceList><device><deviceType>urn:schemas-upnp-org:device:WANConnectionDevice:1</deviceType><serviceList><service>
<serviceType>urn:schemas-upnp-org:service:WANIPConnection:1</serviceType><serviceId>1</serviceId><controlURL>/control</controlURL><eventSubURL>/e</eventSubURL><SCPDURL>/s</SCPDURL>
</service></serviceList></device></deviceList></device></deviceList></device></root>`

func (r *router) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	if q.URL.Path != "/control" {
		io.WriteString(w, description)
		return
	}
	body, _ := io.ReadAll(q.Body)
	value := func(name string) string {
		if m := regexp.MustCompile("<" + name + ">([^<]*)</").FindSubmatch(body); m != nil {
			return string(m[1])
		}
		return ""
	}
	action := strings.Trim(q.Header.Get("SOAPAction"), `"`)
	action = action[strings.LastIndex(action, "#")+1:]
	r.mu.Lock()
	defer r.mu.Unlock()
	external := value("NewExternalPort")
	answer := ""
	switch action {
	case "GetExternalIPAddress":
		answer = "<NewExternalIPAddress>" + r.outside + "</NewExternalIPAddress>"
	case "AddPortMapping":
		to := value("NewInternalClient") + ":" + value("NewInternalPort")
		if was := r.ports[external]; was != "" && was != to || r.forever && value("NewLeaseDuration") != "0" {
			w.WriteHeader(http.StatusInternalServerError)
			io.WriteString(w, `<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body><s:Fault><faultcode>s:Client</faultcode><faultstring>UPnPError</faultstring><detail><UPnPError xmlns="urn:schemas-upnp-org:control-1-0"><errorCode>718</errorCode></UPnPError></detail></s:Fault></s:Body></s:Envelope>`)
			return
		}
		r.ports[external] = to
	case "DeletePortMapping":
		delete(r.ports, external)
	}
	fmt.Fprintf(w, `<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body><u:%sResponse xmlns:u="urn:schemas-upnp-org:service:WANIPConnection:1">%s</u:%sResponse></s:Body></s:Envelope>`, action, answer, action)
}

func TestUPnP(t *testing.T) {
	for name, forever := range map[string]bool{"a router": false, "one that knows no end": true} {
		r := &router{outside: "203.0.113.5", ports: map[string]string{"4711": "192.168.1.9:4711"}, forever: forever}
		server := httptest.NewServer(r)
		defer server.Close()
		g, err := Find(t.Context(), server.URL+"/description.xml")
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for range 2 {
			if at, err := g.Map(t.Context(), 4710, time.Hour); err != nil || at.String() != "203.0.113.5:4710" || r.ports["4710"] != "127.0.0.1:4710" {
				t.Errorf("%s: %v, %v, %v", name, at, err, r.ports)
			}
		}
		taken, err := g.Map(t.Context(), 4711, time.Hour)
		if err != nil || taken.Port() == 4711 || r.ports[fmt.Sprint(taken.Port())] != "127.0.0.1:4711" || r.ports["4711"] != "192.168.1.9:4711" {
			t.Errorf("%s: a port that is another machine's: %v, %v, %v", name, taken, err, r.ports)
		}
		if err := errors.Join(g.Unmap(t.Context(), 4710), g.Unmap(t.Context(), 4711), g.Unmap(t.Context(), 1)); err != nil || len(r.ports) != 1 {
			t.Errorf("%s: afterwards %v, %v", name, r.ports, err)
		}
		r.outside = "0.0.0.0"
		if _, err := Find(t.Context(), server.URL); !errors.Is(err, ErrNone) {
			t.Errorf("%s that has no line: %v", name, err)
		}
	}
	none := httptest.NewServer(http.NotFoundHandler())
	defer none.Close()
	if _, err := Find(t.Context(), none.URL); !errors.Is(err, ErrNone) {
		t.Error("no router:", err)
	}
}

// servePMP answers as a router does that speaks NAT-PMP, on loopback, and gives ports 10 above.
func servePMP(t *testing.T) string {
	t.Helper()
	ip := "127.0.0.1"
	if runtime.GOOS == "linux" {
		ip = fmt.Sprintf("127.77.%d.%d", os.Getpid()/250%250, 1+os.Getpid()%250) // no other test's
	}
	c, err := net.ListenPacket("udp4", ip+":5351")
	if err != nil {
		t.Skip("the port of NAT-PMP is taken:", err)
	}
	var serve sync.WaitGroup
	t.Cleanup(func() { c.Close(); serve.Wait() })
	serve.Go(func() {
		q := make([]byte, 64)
		for {
			n, from, err := c.ReadFrom(q)
			if err != nil {
				return
			}
			a := make([]byte, 12)
			copy(a[8:], []byte{203, 0, 113, 5})
			if n == 12 {
				a = make([]byte, 16)
				copy(a[8:10], q[4:6])
				binary.BigEndian.PutUint16(a[10:], binary.BigEndian.Uint16(q[6:])+10)
				copy(a[12:], q[8:12])
			}
			a[1] = q[1] | 0x80
			c.WriteTo(a, from)
		}
	})
	return "natpmp://" + ip
}

func TestNATPMP(t *testing.T) {
	g, err := Find(t.Context(), servePMP(t))
	if err != nil {
		t.Fatal(err)
	}
	if at, err := g.Map(t.Context(), 4710, time.Hour); err != nil || at.String() != "203.0.113.5:4720" {
		t.Error(at, err)
	}
	if err := g.Unmap(t.Context(), 4710); err != nil {
		t.Error(err)
	}
}

func TestAddressesOfRouters(t *testing.T) {
	for where, want := range map[string]bool{
		"auto": true, "http://192.168.1.1:5000/d.xml": true, "natpmp://192.168.1.1": true,
		"": false, "yes": false, "https://x/": false, "natpmp://router": false, "http://": false, "http://192.168.1.1:/d.xml": false, "http://:5000/d.xml": false, "file:///etc/passwd": false,
	} {
		if err := Check(where); (err == nil) != want || err != nil && !errors.Is(err, ErrAddress) {
			t.Errorf("%q: %v", where, err)
		}
	}
}
