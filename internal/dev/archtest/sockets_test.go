package archtest

import (
	"path"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
)

var (
	opensSockets = regexp.MustCompile(`\b(net\.(Listen(Config|TCP|UDP|IP|Packet|MulticastUDP)?|Dial(er|Timeout|TCP|UDP|IP)?|Interface(s|Addrs|By\w+)|` +
		`Lookup\w+|Resolve\w+Addr|DefaultResolver)|tls\.(Dial\w*|Listen)|manet\.(Listen|Dial(er)?|Interface\w+)|netroute\.New|` +
		`http\.(Default(Client|Transport)|Get|Head|Post|PostForm|ListenAndServe\w*))\b`)
	importsSockets = regexp.MustCompile(`"(net|net/http|crypto/tls|\S+/go-multiaddr/net|\S+/go-netroute)"`)
	httpLiteral    = regexp.MustCompile(`\bhttp\.(Transport|Client)\{([^}]*)`)
)

// ownSockets are the files that bypass package sockets, with the reason.
var ownSockets = map[string]string{
	"p2p/portmap/upnp.go":                    "its library opens sockets too, so gateway.Find asks sockets.IsReal first",
	"cmd/holdfast/access/recover_pointer.go": "it looks up a text record, and no address",
}

// isForTests reports whether a file belongs to tests, or to the networks of real processes.
func isForTests(name string) bool {
	isFixture := slices.ContainsFunc(strings.Split(path.Dir(name), "/"), func(dir string) bool { return strings.HasSuffix(dir, "test") })
	isTool := strings.HasPrefix(name, "testnet/") || strings.HasPrefix(name, "internal/dev/")
	return isFixture || isTool || strings.HasSuffix(name, "_test.go")
}

// bypasses returns what in Go source reaches the network without package sockets.
func bypasses(source string) []string {
	found := opensSockets.FindAllString(source, -1)
	for _, m := range httpLiteral.FindAllStringSubmatch(source, -1) {
		needed := map[string]string{"Transport": "DialContext:", "Client": "Transport:"}[m[1]]
		if !strings.Contains(m[2], needed) {
			found = append(found, "http."+m[1]+" without "+needed)
		}
	}
	return found
}

// A socket that is opened elsewhere would not be on the lines of package virtualnet.
func TestOnePackageOpensSockets(t *testing.T) {
	for name, source := range readFiles(t, ".go") {
		if isForTests(name) || path.Dir(name) == "internal/system/sockets" {
			continue
		}
		var found []string
		if importsSockets.MatchString(source) {
			found = bypasses(source)
		}
		if _, isKnown := ownSockets[name]; isKnown != (len(found) > 0) {
			t.Errorf("%s has %q; use internal/system/sockets, and keep ownSockets exact", name, found)
		}
	}
}

func TestBypassesOfSocketsAreFound(t *testing.T) {
	for source, want := range map[string]int{
		`net.Listen("tcp", a); new(net.Dialer); net.InterfaceAddrs()`:    3,
		`&http.Client{Transport: t}; &http.Transport{Proxy: p}`:          1,
		`http.Client{Timeout: d}; http.Get(u)`:                           2,
		`var l net.Listener; &http.Transport{DialContext: sockets.Dial}`: 0,
	} {
		if got := bypasses(source); len(got) != want {
			t.Errorf("in %s: %q", source, got)
		}
	}
}

func TestTheProgramLinksNoVirtualNetwork(t *testing.T) {
	for _, pkg := range Within(linked(t, runtime.GOOS), module+"/internal/dev/virtualnet", "testing/synctest") {
		t.Errorf("the program links %s", pkg)
	}
}
