package s3

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/gateway/s3/sigv4"
	"holdfast/gateway/spool"
)

// StaleHeader is "true" in every response of a gateway whose reads may lack acknowledged writes.
const StaleHeader = "X-Holdfast-Stale"

// Config is what a Handler needs. Only Store and Keys are required.
type Config struct {
	Store table.Store
	Keys  func() *accesskeys.Set // is called for each request, and again in its transactions
	// Domains are the host names below which a name selects a bucket. External's is one too.
	Domains []string
	// External is the address that clients use if a proxy stands in front.
	External *url.URL
	// TrustForwarded accepts X-Forwarded-Host and X-Forwarded-Proto.
	TrustForwarded bool
	// Anonymous lets requests without a key read what ACLs and policies grant to everyone. They never write.
	Anonymous bool
	// IgnoreACLs holds every key to its own rights, where the writer of the store is not trusted.
	IgnoreACLs bool
	// ComplianceLimit says how far ahead a date in compliance mode may lie. Zero refuses the mode.
	// A nil function sets no limit.
	ComplianceLimit func() time.Duration
	// SpoolDir is the folder for the encrypted files of slow transfers. Empty is the system's temporary folder.
	SpoolDir string
	// Finished is called after each request, on its goroutine.
	Finished func(Record)
	Now      func() time.Time
}

// Record describes a finished request. It holds no secret, signature or query.
type Record struct {
	ID        string // as in x-amz-request-id
	Start     time.Time
	Duration  time.Duration
	Remote    string
	Method    string // foreign text, as are Bucket and Key
	Operation string // S3's name, or Unknown
	Bucket    string
	Key       string
	User      string // the name of the access key; empty unless the signature was right
	DerivedID string // the ID of a derived key; User is then its parent
	Status    int
	Code      string // S3's error code, if any
	Received  int64  // bytes of the bodies
	Sent      int64
	Aborted   bool  // the response was cut off after it had begun
	Err       error // the cause of a status from 500 on, or of an abort

	PrefixFull    bool   // the quota that has refused it is that of a prefix
	PublicACL     bool   // it has asked for an ACL with a grant to a group
	IgnoredACL    bool   // it has no key, and a public ACL that its bucket ignores would have let it read
	LeadingSlash  bool   // it has read a missing key that begins with a slash
	RefusedOrigin string // foreign text: the web page that no CORS rule of an existing bucket allows
}

// Handler answers S3 requests. It needs paths as clients sent them, so no http.ServeMux may stand before it.
type Handler struct {
	config     Config
	verifier   *sigv4.Verifier
	operations []operation
	headers    map[string]bool // the known x-amz- headers
	domains    []string        // longest first
	memory     memory
	ranges     *recentRanges
}

// New returns a Handler.
func New(config Config) *Handler {
	if config.Now == nil {
		config.Now = time.Now
	}
	h := &Handler{config: config, operations: operations(), headers: knownHeaders(), memory: newMemory(), ranges: newRecentRanges()}
	for _, domain := range config.Domains {
		h.domains = append(h.domains, hostName(domain))
	}
	if config.External != nil {
		h.domains = append(h.domains, hostName(config.External.Host))
	}
	slices.SortFunc(h.domains, func(a, b string) int { return len(b) - len(a) })
	h.verifier = sigv4.New(sigv4.Config{External: config.External, Domains: h.domains, TrustForwarded: config.TrustForwarded, Now: config.Now})
	return h
}

func hostName(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return strings.ToLower(host)
}

// call is one request.
type call struct {
	*Handler
	wire
	request     http.Request    // its Body reads through the wire
	verifier    *sigv4.Verifier // for this request
	signed      *sigv4.Request
	keys        *accesskeys.Set
	who         *accesskeys.Key // nil if the request is anonymous
	bucket, key string
	virtual     bool   // the host names the bucket
	traits      traits // of the operation
	record      Record
	reserved    share
	cramped     bool        // the disk had no room for spools when it last took a share
	spool       spool.Spool // of the response

	cancel  context.CancelFunc // ends the request
	leave   func()             // ends its transfer; nil unless it was admitted as one
	crowded bool               // its tenant has no room for long first turns
}

func (c *call) ctx() context.Context      { return c.request.Context() }
func (c *call) header(name string) string { return c.signed.Header.Get(name) }
func (c *call) query(name string) string  { return c.signed.Query.Get(name) }

func (c *call) user() string {
	if c.who == nil {
		return ""
	}
	return c.who.Name
}

// identify names the key whose signature was verified, if there is one. It refuses a derived key that does not work now.
func (c *call) identify(id string) (err error) {
	if c.who, err = c.keys.Signer(id, c.config.Now()); c.who == nil {
		return nil
	}
	author := table.Author{ID: id}
	if c.who.Derived() {
		c.record.DerivedID = id
	} else {
		author.Name = c.who.Name
	}
	c.request = *c.request.WithContext(table.WithAuthor(c.ctx(), author))
	if err != nil {
		return refuse(http.StatusForbidden, "AccessDenied", "Access Denied: %s. Ask its issuer for a new key.", err.Error())
	}
	protect(c.ctx(), c.tenant(), c.cancel)
	return nil
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	c := &call{Handler: h, request: *r.WithContext(ctx), cancel: cancel, wire: newWire(w, r), spool: spool.Spool{Dir: h.config.SpoolDir}}
	c.request.Body = &c.wire
	c.record = Record{ID: fmt.Sprintf("%016X", rand.Uint64()), Start: h.config.Now(), Remote: r.RemoteAddr, Method: r.Method, Operation: "Unknown"}
	defer c.finish()
	c.set("X-Amz-Request-Id", c.record.ID)
	c.set("X-Content-Type-Options", "nosniff")
	c.markStale()
	err := c.serve()
	switch {
	case c.status != 0:
	case err != nil:
		c.fail(err)
		err = nil
	default:
		c.begin(http.StatusOK)
	}
	if err == nil {
		err = c.flush()
	}
	if err != nil {
		// Only a broken connection tells the client that the body is not whole.
		c.record.Aborted, c.record.Err = true, err
		panic(http.ErrAbortHandler)
	}
}

// markStale is called before and after a request's views, since the store may lose or regain its freshness in between.
func (c *call) markStale() {
	if c.config.Store.State().Stale {
		c.set(StaleHeader, "true")
	}
}

// begin sends the status and the headers.
func (c *call) begin(status int) {
	c.markStale()
	if c.key != "" && status < http.StatusBadRequest {
		c.set(encryptionHeader, encryption)
	}
	c.wire.begin(status)
}

func (c *call) finish() {
	c.reserved.release()
	c.spool.Close()
	if c.leave != nil {
		c.leave()
	}
	if c.config.Finished == nil {
		return
	}
	r := c.record
	r.Duration, r.Bucket, r.Key, r.User = c.config.Now().Sub(r.Start), c.bucket, c.key, c.user()
	r.Status, r.Received, r.Sent = c.status, c.received, c.sent
	c.config.Finished(r)
}

func (c *call) serve() (err error) {
	c.keys = c.config.Keys()
	c.verifier = c.Handler.verifier.For(&c.request, c.keys)
	if err := c.locate(); err != nil {
		return err
	}
	if c.request.Method == http.MethodOptions {
		c.record.Operation = "Preflight"
		return c.preflight()
	}
	if err := c.shareWithOrigin(); err != nil {
		return err
	}
	if c.asksForToken() {
		return c.refuseToken()
	}
	if c.signed, err = c.verifier.Verify(&c.request, c.keys); err != nil {
		return err
	}
	if c.signed.Version2 && (c.virtual || c.key == "") {
		return invalidRequest("A link with signature version 2 must address an object in path style. Please use AWS4-HMAC-SHA256.")
	}
	if err := c.identify(c.signed.KeyID); err != nil {
		return err
	}
	if err := c.refuseAdminClient(); err != nil {
		return err
	}
	op, err := c.route()
	if err != nil {
		return err
	}
	c.record.Operation, c.traits = op.name, op.traits
	if c.who == nil && op.traits&public != 0 && !c.config.Anonymous {
		return refuse(http.StatusForbidden, "AccessDenied", "Access Denied. This gateway runs without --anonymous, so each request needs a key.")
	}
	if c.who == nil && op.traits&(signedInBody|public) == 0 {
		return denied()
	}
	if err := cmp.Or(c.checkParameters(op), c.checkHeaders(c.signed.Header, op.traits)); err != nil {
		return err
	}
	return op.run(c)
}

// locate finds the bucket and the key that a request addresses.
func (c *call) locate() error {
	path, rooted := strings.CutPrefix(c.request.URL.Path, "/")
	if len(c.domains) > 0 {
		host := hostName(c.verifier.Host(&c.request))
		for _, domain := range c.domains {
			if host == domain {
				break
			}
			if name, below := strings.CutSuffix(host, "."+domain); below {
				c.bucket, c.key, c.virtual = name, path, true
				break
			}
		}
	}
	if !c.virtual {
		c.bucket, c.key, _ = strings.Cut(path, "/")
	}
	if !rooted && path != "" || c.bucket == "" && path != "" {
		return refuse(http.StatusBadRequest, "InvalidURI", "The path must begin with one slash and a bucket's name.")
	}
	if c.bucket == "" {
		return nil
	}
	return checkAddress(c.bucket, c.key)
}

// checkAddress also keeps clients out of internal buckets. The key may be empty.
func checkAddress(name, key string) error {
	switch {
	case !bucket.ValidName(name):
		return bucket.ErrName
	case len(key) > bucket.MaxKey:
		return refuse(http.StatusBadRequest, "KeyTooLongError", "A key may have %d bytes.", bucket.MaxKey)
	case key != "" && !bucket.ValidKey(key):
		return refuse(http.StatusBadRequest, "InvalidURI", "A key must be UTF-8.")
	}
	return nil
}

// location returns the URL of the request's object.
func (c *call) location() string {
	path := "/" + c.key
	if !c.virtual {
		path = "/" + c.bucket + path
	}
	return c.verifier.Scheme(&c.request) + "://" + c.verifier.Host(&c.request) + escapePath(path)
}
