package sigv4

import (
	"cmp"
	"crypto/sha256"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// canonicalRequest is what a signature covers, apart from the path and the host, which have several spellings.
type canonicalRequest struct {
	request        *http.Request
	hoisted        http.Header // has the headers that a presigned URL carries in its query
	query, payload string
	headers        []string
}

func (c canonicalRequest) hash(path, host string) digest {
	text := make([]byte, 0, 1024)
	for _, line := range []string{c.request.Method, path, c.query} {
		text = append(append(text, line...), '\n')
	}
	for _, name := range c.headers {
		text = append(append(text, name...), ':')
		if name == "host" {
			text = append(text, host...)
		} else {
			text = appendValues(text, c.headerValues(name))
		}
		text = append(text, '\n')
	}
	separator := byte('\n')
	for _, name := range c.headers {
		text, separator = append(append(text, separator), name...), ';'
	}
	return sha256.Sum256(append(append(text, '\n'), c.payload...))
}

// headerValues also restores the headers that net/http or a proxy consumes.
func (c canonicalRequest) headerValues(name string) []string {
	r := c.request
	values := r.Header.Values(name)
	switch {
	case values != nil:
		return values
	case c.hoisted.Values(name) != nil:
		return c.hoisted.Values(name)
	case name == "content-length":
		return []string{strconv.FormatInt(r.ContentLength, 10)}
	case name == "transfer-encoding":
		return []string{"chunked"}
	case name == "expect":
		return []string{"100-continue"}
	}
	return nil
}

// appendValues joins values with commas. Each is trimmed, and its runs of blanks become one space.
func appendValues(text []byte, values []string) []byte {
	for i, value := range values {
		if i > 0 {
			text = append(text, ',')
		}
		afterBlank := false
		for _, c := range []byte(strings.Trim(value, " \t")) {
			blank := c == ' ' || c == '\t'
			if !blank && afterBlank {
				text = append(text, ' ')
			}
			if afterBlank = blank; !blank {
				text = append(text, c)
			}
		}
	}
	return text
}

// pathSpellings returns the path as the specification encodes it, and as it was sent, which some clients
// sign instead. Both decode to u.Path. Dots and doubled slashes are part of an object's key, and stay.
func pathSpellings(u *url.URL) (canonical, sent string) {
	return cmp.Or(strings.ReplaceAll(escape(u.Path), "%2F", "/"), "/"), cmp.Or(u.RawPath, u.EscapedPath(), "/")
}
