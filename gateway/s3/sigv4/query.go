package sigv4

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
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
