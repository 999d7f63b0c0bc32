package gateway

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"holdfast/bucket/table"
	"holdfast/internal/system/sockets"
	"holdfast/internal/webpage"
)

// Refusals of Listen.
var (
	ErrAddress = errors.New("not an address with a port, such as 127.0.0.1:9000")
	// ErrPlain says that other machines could reach a listener that has no TLS.
	ErrPlain = errors.New("other machines can reach this address, and requests would travel unencrypted")
	// ErrListen says that the system has refused the address, as when another program has the port.
	ErrListen = errors.New("the address cannot be used")
)

// Address says where a door listens, and how clients reach it.
type Address struct {
	Listen            string   // HOST:PORT; port 0 is any
	CertFile, KeyFile string   // PEM; empty for plain HTTP
	External          *url.URL // of a proxy in front; may be nil
	Domains           []string // the host's names
	AllowPlain        bool     // plain HTTP is wanted beyond loopback, without a proxy
}

// Listener is an open Address.
type Listener struct {
	Address
	net.Listener
	certificate *certificate // nil for plain HTTP
}

// Check finds what can be refused without opening the port.
func (a Address) Check() error {
	_, err := a.load(func(string) {})
	return err
}

func (a Address) load(warn func(string)) (*certificate, error) {
	_, port, err := net.SplitHostPort(a.Listen)
	if _, notPort := strconv.ParseUint(port, 10, 16); err != nil || notPort != nil {
		return nil, fmt.Errorf("%q is %w", a.Listen, ErrAddress)
	}
	if a.CertFile != "" {
		return loadCertificate(a.CertFile, a.KeyFile, warn)
	}
	if !webpage.IsLoopback(a.Listen) && a.External == nil && !a.AllowPlain {
		return nil, fmt.Errorf("%s: %w", a.Listen, ErrPlain)
	}
	return nil, nil
}

// Listen opens an address. Warn is told of a renewed certificate that cannot be used.
func Listen(ctx context.Context, a Address, warn func(string)) (*Listener, error) {
	cert, err := a.load(warn)
	if err != nil {
		return nil, err
	}
	at := a.Listen
	if port, ok := strings.CutPrefix(strings.ToLower(at), "localhost:"); ok { // a resolver could name any address
		at = "127.0.0.1:" + port
	}
	l, err := sockets.Listen(ctx, "tcp", at)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrListen, err)
	}
	return &Listener{a, l, cert}, nil
}

// URL returns the address for clients. With TLS its host is one that the certificate names, if there is any.
func (l *Listener) URL() string {
	if l.External != nil {
		return l.External.Scheme + "://" + l.External.Host
	}
	host, port, _ := net.SplitHostPort(l.Addr().String()) // a TCP address has both
	if net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	if l.certificate == nil {
		return "http://" + net.JoinHostPort(host, port)
	}
	leaf := l.certificate.current().Leaf
	for _, name := range slices.Concat(l.Domains, []string{host}, leaf.DNSNames) {
		if !strings.Contains(name, "*") && leaf.VerifyHostname(name) == nil {
			host = name
			break
		}
	}
	return "https://" + net.JoinHostPort(host, port)
}

// Door returns the door that serves a protocol here.
func (l *Listener) Door(name string, open func(table.Store) (http.Handler, func(context.Context))) Door {
	d := Door{Name: name, URL: l.URL(), Listener: l.Listener, Open: open}
	if l.certificate != nil {
		d.TLS = &tls.Config{
			MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"},
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return l.certificate.current(), nil },
		}
	}
	return d
}
