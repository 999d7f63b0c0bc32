package sigv4

import (
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// For returns the Verifier that judges a request. Behind a proxy, a name below one of the Domains is either the proxy's
// name for this server, or a bucket that a client addresses directly. It is a bucket only if the request is signed for it.
func (v *Verifier) For(r *http.Request, secrets Secrets) *Verifier {
	if v.direct == nil || v.Host(r) != v.config.External.Host {
		return v
	}
	if name, _ := cutPort(r.Host); !v.isBelowDomain(name) || v.isDomain(name) {
		return v
	}
	if q, err := v.direct.Verify(r, secrets); err != nil || q.KeyID == "" || q.Version2 {
		return v
	}
	return v.direct
}

// Host returns the host, with any port, to which the client sent a request. A signature is never
// accepted for another name that could select a bucket.
func (v *Verifier) Host(r *http.Request) string {
	if host := v.forwarded(r, "X-Forwarded-Host"); host != "" {
		return host
	}
	if v.config.External == nil {
		return r.Host
	}
	name, _ := cutPort(r.Host)
	external, port := cutPort(v.config.External.Host)
	if strings.HasSuffix("."+strings.ToLower(name), "."+strings.ToLower(external)) {
		return name + port
	}
	return v.config.External.Host
}

// Scheme returns "http" or "https", as the client used it.
func (v *Verifier) Scheme(r *http.Request) string {
	switch scheme := v.forwarded(r, "X-Forwarded-Proto"); {
	case scheme == "http" || scheme == "https":
		return scheme
	case v.config.External != nil:
		return v.config.External.Scheme
	case r.TLS != nil:
		return "https"
	}
	return "http"
}

// forwarded returns what the first proxy wrote in a header, if proxies are trusted.
func (v *Verifier) forwarded(r *http.Request, header string) string {
	if !v.config.TrustForwarded {
		return ""
	}
	first, _, _ := strings.Cut(r.Header.Get(header), ",")
	return strings.TrimSpace(first)
}

// otherHosts returns what a client may have signed in place of host: the same name with a port that
// a proxy added or removed, or this server's own address if the client bypassed the proxy.
func (v *Verifier) otherHosts(r *http.Request, host string) []string {
	name, _ := cutPort(host)
	hosts := []string{name, name + ":443", name + ":80"}
	received, _ := cutPort(r.Host)
	bypassed := v.config.External != nil && host == v.config.External.Host && !v.mayNameBucket(received)
	if received == name || bypassed {
		hosts = append(hosts, r.Host)
	}
	return slices.DeleteFunc(hosts, func(h string) bool { return h == host })
}

// mayNameBucket reports whether a client may have meant a host name as BUCKET.ENDPOINT. Serving that by its path would
// take the first part of the key for the bucket.
func (v *Verifier) mayNameBucket(name string) bool {
	_, notAddress := netip.ParseAddr(name)
	return notAddress != nil && strings.Contains(name, ".") && !v.isDomain(name)
}

func (v *Verifier) isDomain(name string) bool {
	return slices.Contains(v.config.Domains, strings.ToLower(name))
}

func (v *Verifier) isBelowDomain(name string) bool {
	return slices.ContainsFunc(v.config.Domains, func(domain string) bool { return strings.HasSuffix(strings.ToLower(name), "."+domain) })
}

// cutPort returns the port with its colon. An IPv6 address keeps its brackets.
func cutPort(host string) (name, port string) {
	from := strings.IndexByte(host, ']') + 1
	if i := strings.IndexByte(host[from:], ':'); i >= 0 {
		return host[:from+i], host[from+i:]
	}
	return host, ""
}
