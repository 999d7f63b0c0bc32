package pointer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"holdfast/internal/lazy"
	"holdfast/internal/system/sockets"
)

// Limits of one lookup.
const (
	maxAnswer    = 64 << 10
	maxRedirects = 3
	timeLimit    = 10 * time.Second
)

// ErrPlace says that a text names no place for a pointer.
var ErrPlace = errors.New("not a DNS name such as holdfast.example.com, or an http or https URL without a password")

var dnsName = lazy.Regexp(`^([A-Za-z0-9_-]{1,63}\.)+[A-Za-z][A-Za-z0-9-]{0,62}\.?$`)

// Place is where a pointer is published.
type Place struct {
	name string // in DNS, if url is nil
	url  *url.URL
}

// ParsePlace reads a DNS name or a URL. The error is ErrPlace, and does not repeat the text.
func ParsePlace(text string) (Place, error) {
	if len(text) <= 254 && dnsName().MatchString(text) {
		return Place{name: strings.TrimSuffix(text, ".") + "."}, nil // rooted: no search domain is tried
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil {
		return Place{}, ErrPlace
	}
	return Place{url: u}, nil
}

// IsDNS reports whether the place is a DNS name.
func (p Place) IsDNS() bool { return p.url == nil }

func (p Place) String() string {
	if p.IsDNS() {
		return p.name
	}
	return p.url.String()
}

// Resolver looks up TXT records; *net.Resolver is one.
type Resolver interface {
	LookupTXT(ctx context.Context, name string) ([]string, error)
}

// Fetch returns the pointers at a place, the newest first. The error is ErrNone if the place answers
// without one.
func Fetch(ctx context.Context, dns Resolver, at Place) ([]Pointer, error) {
	ctx, cancel := context.WithTimeout(ctx, timeLimit)
	defer cancel()
	text, err := at.read(ctx, dns)
	if err != nil {
		return nil, fmt.Errorf("look up %s: %w", at, err)
	}
	found := In(text[:min(len(text), maxAnswer)])
	if len(found) == 0 {
		return nil, fmt.Errorf("look up %s: %w in the first %d KiB", at, ErrNone, maxAnswer>>10)
	}
	return found, nil
}

func (p Place) read(ctx context.Context, dns Resolver) (string, error) {
	if p.IsDNS() {
		records, err := dns.LookupTXT(ctx, p.name)
		return strings.Join(records, "\n"), err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url.String(), nil)
	if err != nil {
		return "", err
	}
	transport := &http.Transport{DialContext: sockets.Dial, ForceAttemptHTTP2: true, Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true, MaxResponseHeaderBytes: maxAnswer}
	resp, err := (&http.Client{Transport: transport, CheckRedirect: mayFollow}).Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the server answered with status %d", resp.StatusCode)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	return string(body), err
}

// mayFollow allows a few redirects: to https anywhere, and to plain http only within the same server.
func mayFollow(next *http.Request, via []*http.Request) error {
	last := via[len(via)-1].URL
	switch {
	case len(via) > maxRedirects:
		return fmt.Errorf("more than %d redirects", maxRedirects)
	case next.URL.Scheme != "https" && (last.Scheme != next.URL.Scheme || last.Host != next.URL.Host):
		return errors.New("a redirect leads to another server without https")
	}
	return nil
}
