package sigv4

import (
	"cmp"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Secrets finds the secret of an access key.
type Secrets interface {
	Secret(id string) (secret string, ok bool)
}

// Config says how clients reach the server. The zero value suits a server without a proxy.
type Config struct {
	// External is the scheme, host and port of a proxy in front. Names below its host work too,
	// if the proxy passes them on.
	External *url.URL
	// Domains are the server's own host names, in lower case. With External, clients may still use these and the names below them.
	Domains []string
	// TrustForwarded accepts X-Forwarded-Host and X-Forwarded-Proto.
	TrustForwarded bool
	// Now is time.Now if nil.
	Now func() time.Time
}

// Verifier is safe for concurrent use.
type Verifier struct {
	config Config
	keys   signingKeys
	direct *Verifier // for requests that bypass the proxy; nil without Config.External
}

// New returns a Verifier.
func New(config Config) *Verifier {
	if config.Now == nil {
		config.Now = time.Now
	}
	v := &Verifier{config: config}
	if config.External != nil {
		v.direct = New(Config{Now: config.Now})
	}
	return v
}

// Request is a request as its signature covers it. Its fields replace those of the http.Request.
type Request struct {
	KeyID     string // empty if the request is anonymous
	Region    string // any is accepted
	Presigned bool
	// Version2 marks a link whose signature covers neither the host nor the names of most operations.
	// The caller must accept it only for an object that the path alone addresses.
	Version2 bool

	Query  url.Values  // without the parameters of a presigned URL that stand for headers
	Header http.Header // with those, and without the encoding aws-chunked

	// Body is the decoded payload. Its bytes are verified only once it has returned io.EOF.
	// A refusal is an *Error; errors of the connection pass through.
	Body   io.Reader
	Length int64 // of Body, or -1 if unknown

	chunks *chunkReader // nil unless the payload is streamed
}

// Trailer returns the value of the trailer that x-amz-trailer names, once Body has returned io.EOF.
func (q *Request) Trailer(name string) string {
	if q.chunks == nil || !strings.EqualFold(name, q.chunks.trailerName) {
		return ""
	}
	return q.chunks.trailerValue
}

// Verify checks the signature in a request's header or URL, and accepts a request without any as anonymous.
// It neither changes r nor reads its body. The error is an *Error.
func (v *Verifier) Verify(r *http.Request, secrets Secrets) (*Request, error) {
	q, err := v.verify(r, secrets)
	if err != nil {
		return nil, err
	}
	q.Header = withJoinedAmzHeaders(q.Header)
	return q, nil
}

// withJoinedAmzHeaders gives each x-amz- header one value, as the signature sees it, and leaves h as it is.
// Otherwise the holder of a signed request could send "a,b" as two headers, and only "a" would count.
func withJoinedAmzHeaders(h http.Header) http.Header {
	var joined http.Header
	for name, values := range h {
		if len(values) < 2 || !hasAmzPrefix(name) {
			continue
		}
		if joined == nil {
			joined = h.Clone()
		}
		joined[name] = []string{strings.Join(values, ",")}
	}
	if joined == nil {
		return h
	}
	return joined
}

func (v *Verifier) verify(r *http.Request, secrets Secrets) (*Request, error) {
	query, canonicalQuery, err := parseQuery(r.URL.RawQuery)
	if err != nil {
		return nil, err
	}
	q := &Request{Query: query, Header: r.Header}
	q.Presigned = query.Has("X-Amz-Algorithm") || query.Has("X-Amz-Credential") || query.Has("X-Amz-Signature")
	if query.Has(version2ID) {
		if err := q.verifyLink(r, secrets, v.config.Now()); err != nil {
			return nil, err
		}
		return q, q.openBody(r, nil)
	}
	c, err := q.readClaim(r.Method, v.config.Now())
	if err != nil {
		return nil, err
	}
	// SPEC: A request with an `Authorization` header may leave out `x-amz-content-sha256` only if it has no body.
	if q.omitsPayload() && r.ContentLength != 0 {
		return nil, badRequest("InvalidRequest", "A request with a body needs the header x-amz-content-sha256. Set it to the body's SHA-256 hash, or to %s.", unsignedPayload)
	}
	var chain *signatureChain
	if c.id != "" {
		if err := cmp.Or(c.checkCoverage(r.Header), refuseToken(q.Header)); err != nil {
			return nil, err
		}
		canonical := canonicalRequest{request: r, hoisted: q.Header, query: canonicalQuery, payload: q.payload(), headers: c.headers}
		chain, err = v.authenticate(c, canonical, secrets)
		if err != nil && !q.Presigned && r.URL.RawQuery != canonicalQuery {
			// Older versions of curl sign the query as it is sent. Both spellings decode to the same parameters.
			canonical.query = r.URL.RawQuery
			chain, err = v.authenticate(c, canonical, secrets)
		}
		if err != nil {
			return nil, err
		}
		q.KeyID, q.Region = c.id, c.region
	}
	if err := q.openBody(r, chain); err != nil {
		return nil, err
	}
	return q, nil
}

// readClaim returns the zero claim for an anonymous request.
func (q *Request) readClaim(method string, now time.Time) (c claim, err error) {
	inHeader := q.Header.Get("Authorization") != ""
	switch {
	case inHeader && q.Presigned:
		err = badRequest("InvalidArgument", "A request may be signed in the Authorization header or in the URL, but not in both.")
	case inHeader:
		c, err = headerClaim(q.Header, now)
	case q.Presigned:
		if c, err = queryClaim(q.Query, now); err == nil {
			err = q.hoistParameters(method)
		}
	}
	return c, err
}

func refuseToken(h http.Header) error {
	if h.Get("X-Amz-Security-Token") != "" {
		return badRequest("InvalidToken", "Session tokens are not supported. Use an access key alone, and unset AWS_SESSION_TOKEN.")
	}
	return nil
}

// authenticate returns the chain that begins with the request's signature.
func (v *Verifier) authenticate(c claim, canonical canonicalRequest, secrets Secrets) (*signatureChain, error) {
	r := canonical.request
	chain := &signatureChain{signer: signer{stamp: c.stamp, scope: c.scope}}
	path, sentPath := pathSpellings(r.URL)
	signedAs := func(path, host string) bool {
		chain.last = chain.sign("", canonical.hash(path, host))
		return matches(chain.last, c.signature)
	}
	signedFor := func(host string) bool {
		return signedAs(path, host) || sentPath != path && signedAs(sentPath, host)
	}
	onlyHostIsWrong := false
	err := v.keys.authenticate(c.credential, secrets, func(key digest) bool {
		chain.key = key
		host := v.Host(r)
		valid := signedFor(host) || slices.ContainsFunc(v.otherHosts(r, host), signedFor)
		onlyHostIsWrong = !valid && v.config.External != nil && signedFor(r.Host)
		return valid
	})
	if onlyHostIsWrong {
		err = unknownHost(r.Host)
	}
	return chain, err
}
