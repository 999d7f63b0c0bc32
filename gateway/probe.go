package gateway

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"holdfast/internal/system/sockets"
	"holdfast/vault/local"
)

const probeTime = 5 * time.Second

// ProbeWriter returns the gateway that writes for a profile on this machine, if it is ready or stands by.
func ProbeWriter(ctx context.Context, h local.Home, name string) (Process, error) {
	p, found := Running(ctx, h, name)
	if !found {
		return p, errors.New("it does not run")
	}
	return p, probe(ctx, "http://"+p.Admin+"/readyz")
}

// ProbeDoor returns nil if a gateway is ready at the address that a door has had.
func ProbeDoor(ctx context.Context, d Door) error {
	host, port, _ := net.SplitHostPort(d.Listener.Addr().String()) // a TCP address has both
	if net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	scheme := "http://"
	if d.TLS != nil {
		scheme = "https://"
	}
	return probe(ctx, scheme+net.JoinHostPort(host, port)+"/_readyz")
}

func probe(ctx context.Context, url string) error {
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	// The certificate is for other names. Nothing secret is sent, and only the status is read.
	response, err := (&http.Transport{DialContext: sockets.Dial, DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}).RoundTrip(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK && response.Header.Get(standbyHeader) == "" {
		return fmt.Errorf("it answers %s", response.Status)
	}
	return nil
}
