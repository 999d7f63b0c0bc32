package gateway

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"
)

const probeTime = 5 * time.Second

// Probe returns nil if the S3 door at an address of this machine is ready.
func Probe(ctx context.Context, a Address) error {
	host, port, err := net.SplitHostPort(a.Listen)
	if err != nil {
		return err
	}
	if host == "" || strings.EqualFold(host, "localhost") || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	scheme := "http://"
	if a.CertFile != "" {
		scheme = "https://"
	}
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+net.JoinHostPort(host, port)+"/_readyz", nil)
	if err != nil {
		return err
	}
	// The certificate is for other names. Nothing secret is sent, and only the status is read.
	response, err := (&http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}).RoundTrip(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("it answers %s", response.Status)
	}
	return nil
}
