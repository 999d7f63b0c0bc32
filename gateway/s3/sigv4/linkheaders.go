package sigv4

import (
	"net/http"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// SDKs put headers into the query of a presigned URL, since its holder may not know which ones to send.
// This file turns those parameters into headers again, so that they are checked and honoured as headers are.

// standsForHeader reports whether a parameter of a presigned URL is the header of its canonical name.
// A read with version 4 keeps the standard names as parameters: no SDK writes them there, and links use any name to get past caches.
func standsForHeader(name, method string, version2 bool) bool {
	isRead := method == http.MethodGet || method == http.MethodHead
	switch name {
	case "Content-Type", "Content-Md5", "Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language", "Expires",
		"If-Match", "If-None-Match", "If-Unmodified-Since":
		return version2 || !isRead
	case "Range", "If-Modified-Since":
		return version2 && isRead
	}
	return hasAmzPrefix(name)
}

// hoistParameters removes the parameters that stand for headers from the query, and adds them to a copy of the headers.
func (q *Request) hoistParameters(method string) error {
	linked, err := q.cutHeaderParameters(method)
	if err != nil {
		return err
	}
	q.Header = q.Header.Clone()
	for name := range linked {
		value, sent := linked.Get(name), q.Header.Values(name)
		switch {
		case sent == nil, strings.Join(sent, ",") == value:
		// Version 2 signs the header, if anything. So the parameter only stands in for one that is missing.
		case q.Version2 && !hasAmzPrefix(name):
			continue
		// Browsers and curl choose a type by themselves. The signer's replaces it.
		case name == "Content-Type":
		default:
			return badRequest("InvalidArgument", "The parameter %.100q differs from the header of that name.", strings.ToLower(name))
		}
		q.Header.Set(name, value)
	}
	return nil
}

// cutHeaderParameters returns one value for each header. It drops the parameters of the signature.
func (q *Request) cutHeaderParameters(method string) (http.Header, error) {
	for _, name := range signatureParameters() {
		q.Query.Del(name)
	}
	// The JavaScript SDK puts the CRC of an empty body into every URL for an upload.
	if q.Query.Get("x-amz-checksum-crc32") == "AAAAAA==" {
		q.Query.Del("x-amz-checksum-crc32")
		q.Query.Del("x-amz-sdk-checksum-algorithm")
	}
	linked := http.Header{}
	for name, values := range q.Query {
		if !standsForHeader(http.CanonicalHeaderKey(name), method, q.Version2) {
			continue
		}
		value := strings.Join(values, ",")
		if !validHeader(name, value) {
			return nil, badRequest("InvalidArgument", "The parameter %.100q is not valid as a header.", name)
		}
		if earlier := linked.Values(name); earlier != nil && earlier[0] != value {
			return nil, badRequest("InvalidArgument", "The parameter %.100q is given twice, with different values.", strings.ToLower(name))
		}
		linked.Set(name, value)
		q.Query.Del(name)
	}
	return linked, nil
}

func validHeader(name, value string) bool {
	return httpguts.ValidHeaderFieldName(name) && httpguts.ValidHeaderFieldValue(value)
}
