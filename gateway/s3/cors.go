package s3

import (
	"cmp"
	"encoding/xml"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"holdfast/bucket"
)

const maxCORSRules = 100

type corsConfiguration struct{ CORSRule []corsRule }

type corsRule struct {
	ID                                                        string `xml:",omitempty"`
	AllowedOrigin, AllowedMethod, AllowedHeader, ExposeHeader []string
	MaxAgeSeconds                                             *uint32
}

func (config *corsConfiguration) check() error {
	if len(config.CORSRule) == 0 || len(config.CORSRule) > maxCORSRules {
		return malformed("A CORS configuration has 1 to %d rules.", maxCORSRules)
	}
	unknown := func(method string) bool {
		return !slices.Contains([]string{http.MethodGet, http.MethodHead, http.MethodPut, http.MethodPost, http.MethodDelete}, method)
	}
	for _, r := range config.CORSRule {
		switch {
		case len(r.AllowedOrigin) == 0 || len(r.AllowedMethod) == 0:
			return malformed("A CORS rule needs an AllowedOrigin and an AllowedMethod.")
		case slices.ContainsFunc(r.AllowedMethod, unknown):
			return invalidRequest("An AllowedMethod is GET, HEAD, PUT, POST or DELETE.")
		case slices.ContainsFunc(slices.Concat(r.AllowedOrigin, r.AllowedHeader), func(s string) bool { return strings.Count(s, "*") > 1 }):
			return invalidRequest("An AllowedOrigin or AllowedHeader may have one wildcard.")
		case slices.ContainsFunc(r.ExposeHeader, func(s string) bool { return !httpguts.ValidHeaderFieldName(s) }):
			return invalidRequest("An ExposeHeader must be the name of a header.")
		}
	}
	return nil
}

func (c *call) putCORS() error {
	const root = "CORSConfiguration"
	var config corsConfiguration
	if err := c.readSettings(root, maxSettingsXML, &config); err != nil {
		return err
	}
	if err := config.check(); err != nil {
		return err
	}
	return c.putDocument(bucket.CORS, root, config)
}

// covers reports whether a pattern, which may have one wildcard, matches a text in any case.
func covers(patterns []string, text string) bool {
	text = strings.ToLower(text)
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		before, after, wild := strings.Cut(strings.ToLower(pattern), "*")
		rest, begins := strings.CutPrefix(text, before)
		return begins && (rest == "" && !wild || wild && strings.HasSuffix(rest, after))
	})
}

func (r corsRule) allows(origin, method, headers string) bool {
	for name := range strings.SplitSeq(headers, ",") {
		if name = strings.TrimSpace(name); name != "" && !covers(r.AllowedHeader, name) {
			return false
		}
	}
	return covers(r.AllowedOrigin, origin) && slices.Contains(r.AllowedMethod, method)
}

// share sets the headers of the first rule that allows the request, and reports whether there is one.
func (c *call) share(origin, method, headers string) (bool, error) {
	var text []byte
	err := bucket.View(c.ctx(), c.config.Store, c.bucket, func(b *bucket.Bucket) (err error) {
		text, err = b.Document(bucket.CORS)
		return err
	})
	if errors.Is(err, bucket.ErrNoBucket) {
		return false, nil
	}
	if err == nil && text == nil {
		c.noteRefused(origin)
		return false, nil
	}
	var config corsConfiguration
	if err = cmp.Or(err, xml.Unmarshal(text, &config)); err != nil {
		return false, err
	}
	c.set("Vary", "Origin")
	i := slices.IndexFunc(config.CORSRule, func(r corsRule) bool { return r.allows(origin, method, headers) })
	if i < 0 {
		c.noteRefused(origin)
		return false, nil
	}
	r := config.CORSRule[i]
	if slices.Contains(r.AllowedOrigin, "*") {
		origin = "*"
	} else {
		c.set("Access-Control-Allow-Credentials", "true")
	}
	c.set("Access-Control-Allow-Origin", origin)
	c.set("Access-Control-Allow-Methods", strings.Join(r.AllowedMethod, ", "))
	if headers != "" {
		c.set("Access-Control-Allow-Headers", headers)
	}
	if len(r.ExposeHeader) > 0 {
		c.set("Access-Control-Expose-Headers", strings.Join(r.ExposeHeader, ", "))
	}
	if r.MaxAgeSeconds != nil {
		c.set("Access-Control-Max-Age", strconv.FormatUint(uint64(*r.MaxAgeSeconds), 10))
	}
	return true, nil
}

// noteRefused passes over the requests that name an origin and need no rule: a plain form, and a page of this host.
func (c *call) noteRefused(origin string) {
	mode := c.request.Header.Get("Sec-Fetch-Mode")
	_, host, _ := strings.Cut(origin, "://")
	if (mode == "" || mode == "cors") && host != c.verifier.Host(&c.request) {
		c.record.RefusedOrigin = origin
	}
}

// shareWithOrigin comes before the signature is checked, so that a page can read that refusal too.
func (c *call) shareWithOrigin() (err error) {
	h := c.request.Header
	if origin := h.Get("Origin"); origin != "" && c.bucket != "" {
		_, err = c.share(origin, cmp.Or(h.Get("Access-Control-Request-Method"), c.request.Method), "")
	}
	return err
}

func (c *call) preflight() error {
	h := c.request.Header
	origin, method := h.Get("Origin"), h.Get("Access-Control-Request-Method")
	if origin == "" || method == "" {
		return refuse(http.StatusBadRequest, "BadRequest", "OPTIONS needs the headers Origin and Access-Control-Request-Method.")
	}
	allowed, err := c.share(origin, method, strings.Join(h["Access-Control-Request-Headers"], ", "))
	if err == nil && !allowed {
		return refuse(http.StatusForbidden, "AccessForbidden", "No CORS rule of this bucket allows the request.")
	}
	return err
}
