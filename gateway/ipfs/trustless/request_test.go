package trustless

import (
	"net/http/httptest"
	"strings"
	"testing"
)

func TestTheURIOfARequest(t *testing.T) {
	const v0, v1 = "QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn", "bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354"
	for path, want := range map[string]string{
		"": "", "/": "/", "//a//b/": "/a/b/", "/a%2Fb": "/a/b", "/..": "/%2E%2E", "/1%25 + ü=~.txt": "/1%25%20%2B%20%C3%BC%3D~.txt",
	} {
		r := httptest.NewRequest("GET", "/ipfs/"+v0+strings.ReplaceAll(path, " ", "%20")+"?format=raw", nil)
		q, err := parse(r)
		if got := q.uri(strings.HasSuffix(path, "/")); err != nil || got != "ipfs://"+v1+want {
			t.Errorf("%s: %s, %v", path, got, err)
		}
	}
}
