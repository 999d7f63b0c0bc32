package sigv4

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	maxSkew          = 15 * time.Minute
	maxExpires       = 7 * 24 * 60 * 60 // seconds
	maxSignedHeaders = 256

	malformedHeader = "AuthorizationHeaderMalformed"
	malformedQuery  = "AuthorizationQueryParametersError"
)

// claim is a request's signature, well formed and in time, but not yet verified.
type claim struct {
	credential
	stamp     string   // in timeLayout
	headers   []string // the names of the signed ones, ascending
	signature string
}

// headerClaim reads the Authorization header.
func headerClaim(h http.Header, now time.Time) (claim, error) {
	scheme, rest, _ := strings.Cut(h.Get("Authorization"), " ")
	switch {
	case scheme == "AWS" && strings.Contains(rest, ":"), scheme == "AWS4-ECDSA-P256-SHA256":
		return claim{}, unsupportedMechanism()
	case scheme != algorithm:
		return claim{}, badRequest("InvalidArgument", "The type of the Authorization header is not supported. Use %s.", algorithm)
	}
	var values [3]string
	for part := range strings.SplitSeq(rest, ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		i := slices.Index([]string{"Credential", "SignedHeaders", "Signature"}, name)
		if i < 0 || values[i] != "" {
			return claim{}, badRequest(malformedHeader, "The Authorization header has an unknown or repeated component.")
		}
		values[i] = value
	}
	if slices.Contains(values[:], "") {
		return claim{}, badRequest(malformedHeader, "The Authorization header needs Credential, SignedHeaders and Signature.")
	}
	at, ok := parseDate(cmp.Or(h.Get("X-Amz-Date"), h.Get("Date")))
	switch {
	case !ok:
		return claim{}, forbidden("AccessDenied", "A signed request needs a valid Date or x-amz-date header.")
	case now.Sub(at).Abs() > maxSkew:
		return claim{}, forbidden("RequestTimeTooSkewed", "The request's time differs by more than 15 minutes from the server's, which is %s.", now.UTC().Format(time.RFC3339))
	}
	return newClaim(values[0], values[1], values[2], at, malformedHeader)
}

// queryClaim reads the parameters of a presigned URL.
func queryClaim(q url.Values, now time.Time) (claim, error) {
	for _, name := range signatureParameters() {
		if len(q[name]) != 1 {
			return claim{}, badRequest(malformedQuery, "A presigned URL needs the parameter %s, once.", name)
		}
	}
	if q.Get("X-Amz-Algorithm") != algorithm {
		return claim{}, unsupportedMechanism()
	}
	at, dateErr := time.Parse(timeLayout, q.Get("X-Amz-Date"))
	seconds, err := strconv.ParseInt(q.Get("X-Amz-Expires"), 10, 64)
	switch {
	case dateErr != nil:
		return claim{}, badRequest(malformedQuery, "X-Amz-Date must have the form YYYYMMDDTHHMMSSZ.")
	case err != nil:
		return claim{}, badRequest(malformedQuery, "X-Amz-Expires must be a number of seconds.")
	case seconds < 0 || seconds > maxExpires:
		return claim{}, forbidden("AccessDenied", "X-Amz-Expires must be between 0 and %d seconds, which is a week.", maxExpires)
	case at.Sub(now) > maxSkew:
		return claim{}, forbidden("AccessDenied", "Request is not valid yet")
	case now.Sub(at) >= time.Duration(seconds)*time.Second:
		return claim{}, forbidden("AccessDenied", "Request has expired")
	}
	return newClaim(q.Get("X-Amz-Credential"), q.Get("X-Amz-SignedHeaders"), q.Get("X-Amz-Signature"), at, malformedQuery)
}

func signatureParameters() [6]string {
	return [...]string{"X-Amz-Algorithm", "X-Amz-Credential", "X-Amz-Date", "X-Amz-Expires", "X-Amz-SignedHeaders", "X-Amz-Signature"}
}

func newClaim(credential, headers, signature string, at time.Time, code string) (c claim, err error) {
	c = claim{stamp: at.UTC().Format(timeLayout), headers: strings.SplitN(headers, ";", maxSignedHeaders+1), signature: signature}
	if len(c.headers) > maxSignedHeaders {
		return claim{}, badRequest(code, "At most %d headers may be signed.", maxSignedHeaders)
	}
	for i, name := range c.headers {
		if name != strings.ToLower(name) || i > 0 && name <= c.headers[i-1] {
			return claim{}, badRequest(code, "The signed headers must be listed once each, in lower case and in alphabetical order.")
		}
	}
	c.credential, err = parseCredential(credential, c.stamp, code)
	return c, err
}

func parseDate(text string) (time.Time, bool) {
	for _, layout := range []string{timeLayout, http.TimeFormat, time.RFC1123Z} {
		if at, err := time.Parse(layout, text); err == nil {
			return at, true
		}
	}
	return time.Time{}, false
}

// checkCoverage refuses a request whose host or x-amz- headers are not signed: they could have been changed
// on the way, or by the holder of a presigned URL. The payload's hash is signed without being listed.
func (c claim) checkCoverage(h http.Header) error {
	if !slices.Contains(c.headers, "host") {
		return unsignedHeader("host")
	}
	for name := range h {
		signed := func(s string) bool { return strings.EqualFold(s, name) }
		if hasAmzPrefix(name) && name != contentSHA256 && !slices.ContainsFunc(c.headers, signed) {
			return unsignedHeader(strings.ToLower(name))
		}
	}
	return nil
}

func unsignedHeader(name string) error {
	return forbidden("AccessDenied", "There were headers present in the request which were not signed: %.100s", name)
}

func hasAmzPrefix(name string) bool {
	const prefix = "x-amz-"
	return len(name) >= len(prefix) && strings.EqualFold(name[:len(prefix)], prefix)
}
