package sigv4

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"
)

const maxParameters = 256

// parseQuery returns a query's parameters, and its canonical form without the signature. The values of
// a repeated parameter are sorted, since the signature does not cover their order.
func parseQuery(raw string) (q url.Values, canonical string, err error) {
	if raw == "" {
		return nil, "", nil
	}
	type parameter struct{ name, value, signedName, signedValue string }
	var all []parameter
	for pair := range strings.SplitSeq(raw, "&") {
		if pair == "" {
			continue
		}
		rawName, rawValue, _ := strings.Cut(pair, "=")
		name, nameErr := url.QueryUnescape(rawName)
		value, valueErr := url.QueryUnescape(rawValue)
		switch {
		case nameErr != nil || valueErr != nil:
			return nil, "", badRequest("InvalidURI", "The query has an invalid percent escape.")
		case len(all) == maxParameters:
			return nil, "", badRequest("InvalidArgument", "A query may have %d parameters.", maxParameters)
		}
		all = append(all, parameter{name, value, escape(name), escape(value)})
	}
	slices.SortFunc(all, func(a, b parameter) int {
		return cmp.Or(strings.Compare(a.signedName, b.signedName), strings.Compare(a.signedValue, b.signedValue))
	})
	q = make(url.Values, len(all))
	text := make([]byte, 0, len(raw)+len(all))
	for _, p := range all {
		q.Add(p.name, p.value)
		if p.name != "X-Amz-Signature" {
			text = append(append(append(append(text, p.signedName...), '='), p.signedValue...), '&')
		}
	}
	return q, strings.TrimSuffix(string(text), "&"), nil
}

// escape percent-encodes all but the unreserved characters of RFC 3986.
func escape(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

// hoistParameters removes the x-amz- parameters of a presigned URL from q, and returns a copy of h
// with those that stand for headers.
func hoistParameters(q url.Values, h http.Header) (http.Header, error) {
	for _, name := range signatureParameters() {
		q.Del(name)
	}
	// The JavaScript SDK puts the CRC of an empty body into every URL for an upload.
	if q.Get("x-amz-checksum-crc32") == "AAAAAA==" {
		q.Del("x-amz-checksum-crc32")
		q.Del("x-amz-sdk-checksum-algorithm")
	}
	h = h.Clone()
	for name, values := range q {
		if !hasAmzPrefix(name) {
			continue
		}
		value := strings.Join(values, ",")
		if !validHeader(name, value) {
			return nil, badRequest("InvalidArgument", "The parameter %.100q is not valid as a header.", name)
		}
		if given := h.Values(name); given != nil && strings.Join(given, ",") != value {
			return nil, badRequest("InvalidArgument", "The parameter %.100q differs from the header of that name.", name)
		}
		h.Set(name, value)
		q.Del(name)
	}
	return h, nil
}

func validHeader(name, value string) bool {
	return httpguts.ValidHeaderFieldName(name) && httpguts.ValidHeaderFieldValue(value)
}
