package sigv4

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"
)

const (
	mismatch = "403 SignatureDoesNotMatch"
	denied   = "403 AccessDenied"
)

func signedPut() *http.Request {
	return awsSigned(newRequest("PUT", objectURL("k")+"?tagging", "body", "X-Amz-Meta-A", "1"), hashOf("body"))
}

func TestChangedRequestIsRefused(t *testing.T) {
	type change = func(*http.Request)
	set := func(name, value string) change { return func(r *http.Request) { r.Header.Set(name, value) } }
	auth := func(from, to string) change {
		return func(r *http.Request) {
			r.Header.Set("Authorization", strings.Replace(r.Header.Get("Authorization"), from, to, 1))
		}
	}
	query := func(text string) change { return func(r *http.Request) { r.URL.RawQuery += text } }
	body := func(text string) change {
		return func(r *http.Request) { r.Body = io.NopCloser(strings.NewReader(text)) }
	}
	for name, c := range map[string]struct {
		change change
		want   string
	}{
		"nothing":         {func(*http.Request) {}, ""},
		"proxy's header":  {set("X-Amzn-Trace-Id", "1"), ""},
		"method":          {func(r *http.Request) { r.Method = "DELETE" }, mismatch},
		"path":            {func(r *http.Request) { r.URL.Path = "/bucket//k" }, mismatch},
		"host":            {func(r *http.Request) { r.Host = "other.s3.test:9000" }, mismatch},
		"query":           {query("&acl"), mismatch},
		"bad escape":      {query("&%zz"), "400 InvalidURI"},
		"long query":      {query(strings.Repeat("&a", maxParameters)), "400 InvalidArgument"},
		"two signatures":  {query("&X-Amz-Signature=0"), "400 InvalidArgument"},
		"v2 in the URL":   {query("&AWSAccessKeyId=a"), "400 InvalidRequest"},
		"signed header":   {set("X-Amz-Meta-A", "2"), mismatch},
		"unsigned header": {set("X-Amz-Copy-Source", "/private/k"), denied},
		"payload":         {set(contentSHA256, unsignedPayload), mismatch},
		"no payload":      {set(contentSHA256, ""), "400 InvalidRequest"},
		"no date":         {set("X-Amz-Date", ""), denied},
		"body":            {body("evil"), "400 XAmzContentSHA256Mismatch"},
		"short body":      {body("bod"), "400 IncompleteBody"},
		"v2":              {set("Authorization", "AWS id:signature"), "400 InvalidRequest"},
		"v4a":             {auth("HMAC", "ECDSA-P256"), "400 InvalidRequest"},
		"bearer":          {set("Authorization", "Bearer x"), "400 InvalidArgument"},
		"unknown key":     {auth("AKIA", "BKIA"), "403 InvalidAccessKeyId"},
		"no key":          {auth(exampleID, ""), "400 " + malformedHeader},
		"region":          {auth("moon-1", "moon-2"), mismatch},
		"day":             {auth("20130524", "20130523"), "400 " + malformedHeader},
		"service":         {auth("/s3/", "/sts/"), "400 " + malformedHeader},
		"unsigned host":   {auth("host;", ""), denied},
		"header twice":    {auth("host;", "host;host;"), "400 " + malformedHeader},
	} {
		t.Run(name, func(t *testing.T) {
			r := signedPut()
			c.change(r)
			_, _, err := serve(at(exampleTime), r)
			wantCode(t, err, c.want)
		})
	}
}

func TestHeadersThatNeedCare(t *testing.T) {
	for _, c := range []struct{ payload, header, value, want string }{
		{unsignedPayload, "X-Amz-Security-Token", "x", "400 InvalidToken"},
		{unsignedPayload, "X-Amz-Trailer", trailerName, "400 InvalidRequest"},
		{unsignedPayload, "X-Amz-Decoded-Content-Length", "1", "400 InvalidRequest"},
		{unsignedTrailer, "X-Amz-Decoded-Content-Length", "-1", "400 InvalidArgument"},
		{"STREAMING-AWS4-ECDSA-P256-SHA256-PAYLOAD", "A", "b", "400 InvalidArgument"},
	} {
		_, _, err := serve(at(exampleTime), awsSigned(newRequest("PUT", objectURL("k"), "body", c.header, c.value), c.payload))
		wantCode(t, err, c.want)
	}
	for sent, want := range map[string]string{"gzip, aws-chunked": "gzip", "aws-chunked, deflate, gzip": "deflate, gzip", "aws-chunked": ""} {
		r := newRequest("PUT", objectURL("k"), "", "Content-Encoding", sent)
		q := must(at(exampleTime).Verify(r, secrets))
		if q.KeyID != "" || q.Header.Get("Content-Encoding") != want || r.Header.Get("Content-Encoding") != sent {
			t.Errorf("%q: %+v", sent, q)
		}
	}
	_, _, err := serve(at(exampleTime), newRequest("PUT", objectURL("k"), "0\r\n\r\n", contentSHA256, signedChunks))
	wantCode(t, err, "400 InvalidRequest")
}

// An application may sign the headers of a request, and let a browser send it.
func TestTheHolderOfSignedHeadersCannotCutAValueAtAComma(t *testing.T) {
	const name, source = "X-Amz-Copy-Source", "/bucket/report,public"
	r := awsSigned(newRequest("PUT", objectURL("k"), "", name, source), unsignedPayload)
	r.Header[name] = strings.Split(source, ",")
	if got := must(at(exampleTime).Verify(r, secrets)).Header.Get(name); got != source {
		t.Errorf("the source is %q", got)
	}
	if len(r.Header[name]) != 2 {
		t.Errorf("the request was changed, and has %q", r.Header[name])
	}
}

func TestPathSignedAsSent(t *testing.T) {
	_, _, err := serve(at(exampleTime), awsSigned(newRequest("GET", "http://s3.test/bucket/a=b%2fc+d", ""), hashOf("")))
	wantCode(t, err, "")
}

func TestTime(t *testing.T) {
	for _, c := range []struct {
		expires string // empty for a signature in the header
		late    time.Duration
		want    string
	}{
		{"", maxSkew, ""}, {"", -maxSkew, ""},
		{"", maxSkew + time.Second, "403 RequestTimeTooSkewed"}, {"", -maxSkew - time.Second, "403 RequestTimeTooSkewed"},
		{"60", 59 * time.Second, ""}, {"60", time.Minute, denied}, {"60", -maxSkew, ""}, {"60", -time.Hour, denied},
		{"604800", 167 * time.Hour, ""}, {"604801", 0, denied}, {"0", 0, denied}, {"-7", -time.Minute, denied}, {"soon", 0, "400 " + malformedQuery},
	} {
		r := signedPut()
		if c.expires != "" {
			r = awsPresigned(newRequest("GET", objectURL("k"), ""), c.expires, "")
		}
		_, _, err := serve(at(exampleTime.Add(c.late)), r)
		wantCode(t, err, c.want)
	}
}

func TestPresignedParametersBecomeHeaders(t *testing.T) {
	const query = "?x-amz-acl=private&x-amz-checksum-crc32=AAAAAA%3D%3D&x-amz-sdk-checksum-algorithm=CRC32&partNumber=1"
	r := awsPresigned(newRequest("PUT", objectURL("k")+query, ""), "60", "body")
	q := must(at(exampleTime).Verify(r, secrets))
	if !q.Presigned || q.Query.Encode() != "partNumber=1" || q.Header.Get("X-Amz-Acl") != "private" || q.Header.Get(trailerName) != "" {
		t.Errorf("%+v", q)
	}
	r.Header.Set("X-Amz-Tagging", "a=b")
	_, err := at(exampleTime).Verify(r, secrets)
	wantCode(t, err, denied)
}

func TestChangedSecretIsNotCached(t *testing.T) {
	v := at(exampleTime)
	must(v.Verify(signedPut(), secrets))
	_, err := v.Verify(signedPut(), secretMap{exampleID: "another secret"})
	wantCode(t, err, mismatch)
	for i := range 2 * maxSigningKeys {
		v.keys.add(keySource{region: strconv.Itoa(i)}, digest{})
	}
	if len(v.keys.keys) > maxSigningKeys {
		t.Errorf("%d keys are cached", len(v.keys.keys))
	}
}

func TestProxies(t *testing.T) {
	external, trusting := Config{External: &url.URL{Scheme: "https", Host: "s3.test:8443"}}, Config{TrustForwarded: true}
	inner := Config{External: external.External, Domains: []string{"gw.lan.test", "lan.test"}}
	for _, c := range []struct {
		config                      Config
		signed, received, forwarded string
		host                        string // empty if the request is refused
	}{
		{Config{}, "s3.test", "s3.test:9000", "", "s3.test:9000"},
		{Config{}, "s3.test:443", "s3.test", "", "s3.test"},
		{Config{}, "[::1]", "[::1]:9000", "", "[::1]:9000"},
		{Config{}, "s3.test:9000", "s3.test:9000:1", "", ""},
		{Config{}, "s3.test", "127.0.0.1:9000", "s3.test", ""},
		{external, "s3.test:8443", "127.0.0.1:9000", "", "s3.test:8443"},
		{external, "s3.test:8443", "s3.test", "", "s3.test:8443"},
		{external, "b.s3.test:8443", "b.s3.test:9000", "", "b.s3.test:8443"},
		{external, "127.0.0.1:9000", "127.0.0.1:9000", "", "s3.test:8443"},
		{external, "s3.test:8443", "b.s3.test:8443", "", ""},
		{external, "b.localhost", "b.localhost", "", ""},
		{inner, "gw.lan.test:9000", "gw.lan.test:9000", "", "s3.test:8443"},
		{inner, "s3.test:8443", "gw.lan.test:9000", "", "s3.test:8443"},
		{inner, "b.gw.lan.test:9000", "b.gw.lan.test:9000", "", "b.gw.lan.test:9000"},
		{inner, "b.gw.lan.test", "gw.lan.test", "", ""},
		{inner, "gw.lan.test", "b.gw.lan.test", "", ""},
		{inner, "s3.test:8443", "upstream.lan.test", "", "s3.test:8443"},
		{inner, "b.other.test", "b.other.test", "", ""},
		{trusting, "b.s3.test", "127.0.0.1:9000", "b.s3.test, inner", "b.s3.test"},
		{trusting, "s3.test", "s3.test", "b.s3.test", ""},
		{trusting, "127.0.0.1:9000", "127.0.0.1:9000", "b.s3.test", ""},
	} {
		r := awsSigned(newRequest("GET", "http://"+c.signed+"/k", ""), hashOf(""))
		r.Host = c.received
		r.Header.Set("X-Forwarded-Host", c.forwarded)
		r.Header.Set("X-Forwarded-Proto", "https")
		c.config.Now = func() time.Time { return exampleTime }
		v := New(c.config).For(r, secrets)
		_, err := v.Verify(r, secrets)
		onlyHostIsWrong := c.config.External != nil && c.host == "" && c.signed == c.received
		if err != nil && strings.Contains(err.Error(), "--domain") != onlyHostIsWrong {
			t.Errorf("%+v: %v", c, err)
		}
		proxied := v.config.External != nil || c.config.TrustForwarded
		if (err == nil) != (c.host != "") || err == nil && v.Host(r) != c.host || (v.Scheme(r) == "https") != proxied {
			t.Errorf("%+v: %s://%s, %v", c, v.Scheme(r), v.Host(r), err)
		}
	}
}

// FuzzHeader checks that a request is accepted for a key only if it means what was signed.
func FuzzHeader(f *testing.F) {
	for _, r := range []*http.Request{signedPut(), awsPresigned(newRequest("PUT", objectURL("k")+"?tagging&x-amz-meta-a=1", ""), "60", "body")} {
		r.Header.Set("User-Agent", "")
		f.Add(onWire(r))
	}
	f.Fuzz(func(t *testing.T, wire []byte) {
		r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(wire)))
		if err != nil {
			return
		}
		q, err := at(exampleTime).Verify(r, secrets)
		if _, refusal := err.(*Error); err != nil && !refusal {
			t.Fatalf("error without a code: %v", err)
		}
		if err == nil && q.KeyID != "" && (r.Method != "PUT" || r.URL.Path != "/bucket/k" || !strings.HasPrefix(r.Host, "s3.test:9000") ||
			!reflect.DeepEqual(q.Query, url.Values{"tagging": {""}}) || strings.TrimSpace(q.Header.Get("X-Amz-Meta-A")) != "1") {
			t.Fatalf("accepted %s %s as %+v", r.Method, r.URL, q)
		}
	})
}
