package streettest

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"

	"holdfast/cmd/holdfast/gateways"
	"holdfast/internal/system/sockets"
)

const (
	gatewayAt = "127.0.0.1:9000"
	accessKey = "application"
	secretKey = "secret-of-the-application"
)

// Gateway is a running serve s3, and an application on the same machine.
type Gateway struct {
	shop   *Shop
	cancel context.CancelFunc
	ended  chan Result
}

// Serve starts the shop's gateway, and returns once it listens. No other shop may type until Stop.
func (s *Shop) Serve(flags ...string) *Gateway {
	s.street.Helper()
	s.street.Setenv(gateways.EnvAccessKey, accessKey)
	s.street.Setenv(gateways.EnvSecretKey, secretKey)
	ctx, cancel := context.WithCancel(s.Context())
	g := &Gateway{shop: s, cancel: cancel, ended: make(chan Result, 1)}
	go func() { g.ended <- s.Try(ctx, append([]string{"serve", "s3", "--listen", gatewayAt}, flags...)...) }()
	s.street.gateways = append(s.street.gateways, g)
	s.street.Await("the gateway of "+s.Name, time.Second, 10*time.Minute, func() bool {
		if len(g.ended) > 0 {
			s.street.Fatalf("the gateway has ended: %+v", g.Stop())
		}
		status, _, _ := g.Try(http.MethodGet, "/", nil) // an error has the status 0
		return status == http.StatusOK
	})
	return g
}

// Try sends one signed request, such as for the path "/bucket/key".
func (g *Gateway) Try(method, path string, body []byte) (status int, answer []byte, err error) {
	request, err := http.NewRequestWithContext(g.shop.Context(), method, "http://"+gatewayAt+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	transport := &http.Transport{DialContext: sockets.Dial, DisableKeepAlives: true}
	response, err := transport.RoundTrip(signer.SignV4(*request, accessKey, secretKey, "", "us-east-1"))
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	answer, err = io.ReadAll(response.Body)
	return response.StatusCode, answer, err
}

// Do is Try for a request that must succeed.
func (g *Gateway) Do(method, path string, body []byte) []byte {
	g.shop.street.Helper()
	status, answer, err := g.Try(method, path, body)
	if err != nil || status >= http.StatusMultipleChoices {
		g.shop.street.Fatalf("%s %s: status %d, %v: %.500s", method, path, status, err, answer)
	}
	return answer
}

// Stop ends the gateway as Ctrl-C does.
func (g *Gateway) Stop() Result {
	g.cancel()
	g.forget()
	return <-g.ended
}

func (g *Gateway) forget() {
	g.shop.street.gateways = slices.DeleteFunc(g.shop.street.gateways, func(other *Gateway) bool { return other == g })
}
