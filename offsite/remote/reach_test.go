//go:build slow

package remote

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
)

func TestOnlyAMachineWithoutIPv4CallsTheDualStackHost(t *testing.T) {
	const typed, dual = "s3.eu-west-1.amazonaws.com", "s3.dualstack.eu-west-1.amazonaws.com"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { io.WriteString(w, r.Host) }))
	defer server.Close()
	at, err := ParseAddress("s3:http://" + typed + "/copy")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		failure        error
		hasIPv6, works bool
	}{{syscall.ENETUNREACH, true, true}, {syscall.ENETUNREACH, false, false}, {syscall.ECONNREFUSED, true, false}} {
		dial := func(ctx context.Context, network, address string) (net.Conn, error) {
			if c.hasIPv6 && strings.Contains(address, dual) {
				return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
			}
			return nil, &net.OpError{Op: "dial", Err: c.failure}
		}
		b, err := openBucket(at, Credentials{AccessKey: "a", SecretKey: "b"}, Options{Dial: dial})
		if err != nil {
			t.Fatal(err)
		}
		b.line.transport.Proxy = nil
		called, err := Read(t.Context(), Patient(b, Options{Untried: true}), Version{Name: "a"}, 100)
		b.Close()
		if strings.HasSuffix(string(called), dual) != c.works {
			t.Errorf("%+v: %q, %v", c, called, err)
		}
		if err != nil && !strings.Contains(err.Error(), typed+"; a firewall") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestGlobalHostLeadsToANewerRegion(t *testing.T) {
	at, err := ParseAddress("s3:s3.amazonaws.com/copy")
	refused := refusal{status: http.StatusBadRequest, Code: "IllegalLocationConstraintException"}
	if got := newRoute(at, "eu-south-1").corrected(refused).url("", nil); err != nil || got != "https://copy.s3.eu-south-1.amazonaws.com/" {
		t.Errorf("%s, %v", got, err)
	}
}
