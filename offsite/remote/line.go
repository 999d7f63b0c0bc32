package remote

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"holdfast/internal/system/sockets"
)

const (
	dialLimit = 20 * time.Second
	// silenceLimit is how long a connection may move no byte. A slow line has no limit.
	silenceLimit = 2 * time.Minute
	connections  = 32
)

// line is the HTTP transport to a provider. It notes the provider's clock, and gives up on a silent connection.
type line struct {
	transport *http.Transport
	now       func() time.Time // nil: clocks are not compared
	answered  atomic.Bool
	skew      atomic.Int64 // of the last answer, as a time.Duration
}

func newLine(roots *x509.CertPool, o Options) *line {
	connect := o.Dial
	if connect == nil {
		connect = sockets.Dialer{Timeout: dialLimit}.DialContext
	}
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := connect(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return watched{c}, nil
	}
	noteRoot := func(s tls.ConnectionState) error {
		if o.Trusts != nil && len(s.VerifiedChains) > 0 {
			chain := s.VerifiedChains[0]
			o.Trusts(authorityOf(chain[len(chain)-1].Raw))
		}
		return nil
	}
	return &line{now: o.Now, transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: dial, DisableCompression: true,
		TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, VerifyConnection: noteRoot}, TLSHandshakeTimeout: dialLimit,
		MaxIdleConnsPerHost: connections, IdleConnTimeout: silenceLimit / 2, WriteBufferSize: 64 << 10,
	}}
}

func (l *line) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := l.transport.RoundTrip(r)
	if err != nil || l.now == nil {
		return answer, err
	}
	if theirs, err := http.ParseTime(answer.Header.Get("Date")); err == nil {
		l.skew.Store(int64(l.now().Sub(theirs)))
	}
	l.answered.Store(true)
	return answer, nil
}

// watched moves both deadlines with each call, since the answer is awaited while the request is still sent.
type watched struct{ net.Conn }

func (w watched) Read(p []byte) (int, error) {
	w.SetDeadline(time.Now().Add(silenceLimit))
	return w.Conn.Read(p)
}

func (w watched) Write(p []byte) (int, error) {
	w.SetDeadline(time.Now().Add(silenceLimit))
	return w.Conn.Write(p)
}
