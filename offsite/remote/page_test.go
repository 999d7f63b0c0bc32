//go:build slow

package remote

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func FuzzListing(f *testing.F) {
	const entry = `<Key>shop/a%20b</Key><LastModified>2027-01-02T01:51:53.034Z</LastModified><ETag>&quot;41&quot;</ETag><Size>1</Size>`
	f.Add(`<ListVersionsResult><Tenant>t</Tenant><EncodingType>url</EncodingType><IsTruncated>true</IsTruncated><Version>`+entry+
		`<VersionId>v</VersionId><Owner><ID>o</ID></Owner></Version></ListVersionsResult>`, true)
	f.Add(`<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>n</NextContinuationToken><Contents>`+entry+`</Contents></ListBucketResult>`, false)
	f.Fuzz(func(t *testing.T, text string, versions bool) {
		page, err := parsePage([]byte(text), pageRequest{root: "shop/", folder: "a", versions: versions})
		next, unread := url.ParseQuery(page.Next)
		if err == nil && !strings.Contains(text, "IsTruncated") || unread != nil || page.Next != "" && next.Has("versions") != versions {
			t.Fatalf("%+v, %v", page, err)
		}
		for _, v := range page.Versions {
			if err != nil || !strings.HasPrefix(v.Name, "a") || v.Size < 0 {
				t.Errorf("%+v, %v", v, err)
			}
		}
	})
}

// Throttling and a server's errors are never a verdict on an object, whatever they say.
func FuzzRefusal(f *testing.F) {
	f.Add(503, "<Error><Code>SlowDown</Code><Message>Less.</Message></Error>", "8", "")
	f.Add(307, "<Error><Code>TemporaryRedirect</Code><Endpoint>copy.eu.example.com</Endpoint></Error>", "", "https://eu.example.com/copy")
	at, _ := ParseAddress("s3:s3.example.com/copy")
	f.Fuzz(func(t *testing.T, status int, body, retryAfter, location string) {
		r := parseRefusal(status, http.Header{"Retry-After": {retryAfter}, "Location": {location}}, []byte(body))
		err, isBusy := r.explain(at, request{method: http.MethodGet, key: "a"}), status == 429 || status >= 500
		if err == nil || isBusy && status != 501 && !SaysNothing(err) || r.pause() < 0 || strings.ContainsRune(err.Error(), '\x1b') {
			t.Errorf("%v", err)
		}
	})
}

func TestRoutes(t *testing.T) {
	for _, c := range []struct{ address, region, want string }{
		{"s3.example.com:443/copy/f", "", "https://s3.example.com/copy/k%2B%20"},
		{"copy.s3.example.com", "", "https://copy.s3.example.com/k%2B%20"},
		{"s3.amazonaws.com/copy", "", "https://copy.s3.amazonaws.com/k%2B%20"},
		{"s3.amazonaws.com/copy", "eu-west-1", "https://copy.s3.amazonaws.com/k%2B%20"},
		{"s3.eu-west-1.amazonaws.com/my.copy", "auto", "https://s3.eu-west-1.amazonaws.com/my.copy/k%2B%20"},
		{"s3.amazonaws.com/copy", "evil.example/", "https://copy.s3.amazonaws.com/k%2B%20"},
		{"copy.s3.eu-west-1.amazonaws.com", "eu-west-1", "https://copy.s3.eu-west-1.amazonaws.com/k%2B%20"},
	} {
		a, err := ParseAddress(bucketScheme + c.address)
		if got := newRoute(a, c.region).url("k+ ", nil); err != nil || got != c.want {
			t.Errorf("%s in %q: %s, %v", c.address, c.region, got, err)
		}
	}
}

func TestOnlyAnotherRegionOfAWSChangesTheHost(t *testing.T) {
	for _, c := range []struct{ host, named, want string }{
		{"s3.eu-west-1.amazonaws.com", "eu-west-1", "s3.eu-west-1.amazonaws.com"},
		{"s3.eu-west-1.amazonaws.com", "us-west-2", "s3.us-west-2.amazonaws.com"},
		{"s3.dualstack.eu-west-1.amazonaws.com", "us-west-2", "s3.dualstack.us-west-2.amazonaws.com"},
		{"s3.amazonaws.com", "us-east-1", "s3.amazonaws.com"},
		{"s3.amazonaws.com", "eu-west-1", "s3.eu-west-1.amazonaws.com"},
		{"s3.amazonaws.com", "evil.example/", "s3.amazonaws.com"},
		{"s3.example.com", "eu-west-1", "s3.example.com"},
	} {
		a, err := ParseAddress(bucketScheme + c.host + "/my.copy")
		got := newRoute(a, "eu-west-1").corrected(refusal{status: http.StatusMovedPermanently, Region: c.named}).url("", nil)
		if err != nil || got != "https://"+c.want+"/my.copy/" {
			t.Errorf("%s names %s: %s, %v", c.host, c.named, got, err)
		}
	}
}
