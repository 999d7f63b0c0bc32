package sigv4

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	minio "github.com/minio/minio-go/v7/pkg/signer"
)

// javaScriptLink returns the query of a link with one header, as the AWS SDK for JavaScript 2 signs it.
func javaScriptLink(version int, method, name, value string) url.Values {
	q, lower := url.Values{name: {value}}, strings.ToLower(name)
	if version == 2 {
		h := http.Header{}
		h.Set(name, value)
		until := fmt.Sprint(exampleTime.Add(time.Minute).Unix())
		lines := []string{method, h.Get("Content-Md5"), h.Get("Content-Type"), until}
		if hasAmzPrefix(name) {
			lines = append(lines, lower+":"+value)
		}
		q.Set(version2ID, exampleID)
		q.Set("Expires", until)
		q.Set("Signature", minio.PostPresignSignatureV2(strings.Join(lines, "\n")+"\n/bucket/k", exampleSecret))
		return q
	}
	names, lines := "host", "host:s3.test:9000"
	switch {
	case lower == "content-type":
	case lower < "host":
		names, lines = lower+";"+names, lower+":"+value+"\n"+lines
	default:
		names, lines = names+";"+lower, lines+"\n"+lower+":"+value
	}
	q.Set("X-Amz-Algorithm", algorithm)
	q.Set("X-Amz-Credential", exampleScope)
	q.Set("X-Amz-Date", exampleStamp)
	q.Set("X-Amz-Expires", "60")
	q.Set("X-Amz-SignedHeaders", names)
	canonical := strings.Join([]string{method, "/bucket/k", q.Encode(), lines, "", names, unsignedPayload}, "\n")
	text := strings.Join([]string{algorithm, exampleStamp, strings.TrimPrefix(exampleScope, exampleID+"/"), hashOf(canonical)}, "\n")
	q.Set("X-Amz-Signature", minio.PostPresignSignatureV4(text, exampleTime, exampleSecret, "us-east-1"))
	return q
}

func follow(method string, link url.Values, headers ...string) (*Request, error) {
	return at(exampleTime).Verify(received(newRequest(method, objectURL("k")+"?"+link.Encode(), "", headers...)), secrets)
}

func TestALinkCarriesItsHeaders(t *testing.T) {
	const names = "Content-Type content-type Content-MD5 Cache-Control Content-Disposition Content-Encoding Content-Language If-None-Match x-amz-acl x-amz-meta-a"
	for _, version := range []int{2, 4} {
		for name := range strings.FieldsSeq(names) {
			for _, headers := range [][]string{nil, {name, "signed"}} {
				q, err := follow("PUT", javaScriptLink(version, "PUT", name, "signed"), headers...)
				if err != nil {
					t.Errorf("version %d, %s, headers %q: %v", version, name, headers, err)
				} else if q.Header.Get(name) != "signed" || len(q.Query) > 0 {
					t.Errorf("version %d, %s, headers %q: %+v", version, name, headers, q)
				}
			}
		}
	}
}

func TestTheHolderOfALinkChangesNothingThatIsSigned(t *testing.T) {
	for _, version := range []int{2, 4} {
		for name := range strings.FieldsSeq("Content-Type Content-MD5 x-amz-acl x-amz-checksum-sha256") {
			for what, change := range map[string]func(url.Values) (headers []string){
				"another header":      func(url.Values) []string { return []string{name, "other"} },
				"an empty header":     func(url.Values) []string { return []string{name, ""} },
				"another parameter":   func(q url.Values) []string { q.Set(name, "other"); return nil },
				"no parameter":        func(q url.Values) []string { q.Del(name); return nil },
				"a second parameter":  func(q url.Values) []string { q.Add(name, "other"); return nil },
				"a second spelling":   func(q url.Values) []string { q.Set(strings.ToUpper(name), "other"); return nil },
				"both others":         func(q url.Values) []string { q.Set(name, "other"); return []string{name, "other"} },
				"only a right header": func(q url.Values) []string { q.Set(name, "other"); return []string{name, "signed"} },
			} {
				link := javaScriptLink(version, "PUT", name, "signed")
				headers := change(link)
				if q, err := follow("PUT", link, headers...); err == nil && q.Header.Get(name) != "signed" {
					t.Errorf("version %d, %s with %s: accepted as %q", version, name, what, q.Header.Get(name))
				}
			}
		}
	}
}

func TestTheHolderOfALinkCannotCutAValueAtAComma(t *testing.T) {
	const name, source = "x-amz-copy-source", "/bucket/report,public"
	link := javaScriptLink(2, "PUT", name, source)
	link.Del(name)
	r := received(newRequest("PUT", objectURL("k")+"?"+link.Encode(), ""))
	r.Header.Add(name, "/bucket/report")
	r.Header.Add(name, "public")
	if got := must(at(exampleTime).Verify(r, secrets)).Header.Get(name); got != source {
		t.Errorf("the source is %q", got)
	}
}

func TestTheSignersTypeReplacesTheBrowsers(t *testing.T) {
	q, err := follow("PUT", javaScriptLink(4, "PUT", "Content-Type", "image/png"), "Content-Type", "text/html")
	if err != nil || q.Header.Get("Content-Type") != "image/png" {
		t.Errorf("%+v, %v", q, err)
	}
}

func TestWhatMayBeAddedToALinkOfVersion2(t *testing.T) {
	for _, c := range []struct{ name, value, want string }{
		{"Cache-Control", "no-cache", ""}, // as a header, it is not signed either
		{"Cache-Control", "a\r\nb", "400 InvalidArgument"},
		{"Content-Type", "text/html", mismatch},
		{"x-amz-acl", "public-read", mismatch},
		{"x-amz-copy-source", "/private/k", mismatch},
		{"acl", "", "400 InvalidRequest"},
		{"Range", "bytes=0-1", "400 InvalidRequest"},
		{"Host", "other.test", "400 InvalidRequest"},
		{"Content-Length", "1", "400 InvalidRequest"},
	} {
		link := javaScriptLink(2, "PUT", "Content-Language", "de")
		link.Set(c.name, c.value)
		_, err := follow("PUT", link)
		wantCode(t, err, c.want)
	}
}

func TestOnlyVersion2HasHeadersInTheQueryOfARead(t *testing.T) {
	q := must(follow("GET", javaScriptLink(2, "GET", "Range", "bytes=0-1")))
	if q.Header.Get("Range") != "bytes=0-1" {
		t.Errorf("version 2: %+v", q)
	}
	q = must(follow("GET", javaScriptLink(4, "GET", "Content-Type", "a")))
	if q.Header.Get("Content-Type") != "" || !q.Query.Has("Content-Type") {
		t.Errorf("version 4: %+v", q)
	}
}

// FuzzLink checks that no added parameter or header changes the checksum of a link, or adds a header of S3 to it.
func FuzzLink(f *testing.F) {
	f.Add("content-md5=other", "Content-Md5", "other")
	f.Add("Cache-Control=a&x-amz-acl=public-read", "Content-Type", "text/html")
	f.Fuzz(func(t *testing.T, added, name, value string) {
		for _, version := range []int{2, 4} {
			r := received(newRequest("PUT", objectURL("k"), ""))
			r.URL.RawQuery = javaScriptLink(version, "PUT", "Content-MD5", "signed").Encode() + "&" + added
			r.Header.Set(name, value)
			q, err := at(exampleTime).Verify(r, secrets)
			if err != nil {
				continue
			}
			if strings.TrimSpace(q.Header.Get("Content-Md5")) != "signed" || q.Header.Get("X-Amz-Acl") != "" {
				t.Fatalf("version %d: accepted as %+v", version, q)
			}
		}
	})
}
