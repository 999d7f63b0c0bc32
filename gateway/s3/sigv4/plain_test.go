package sigv4

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	minio "github.com/minio/minio-go/v7/pkg/signer"
)

// curlSigned signs as curl 7.88 does: the query as it is typed, and the hash of no bytes without a header for it.
func curlSigned(method, query, body string) *http.Request {
	const headers = "host;x-amz-date"
	r := newRequest(method, "http://s3.test/bucket/k?"+query, body, "X-Amz-Date", exampleStamp)
	canonical := strings.Join([]string{method, "/bucket/k", query, "host:s3.test", "x-amz-date:" + exampleStamp, "", headers, hashOf("")}, "\n")
	text := strings.Join([]string{algorithm, exampleStamp, strings.TrimPrefix(exampleScope, exampleID+"/"), hashOf(canonical)}, "\n")
	signature := minio.PostPresignSignatureV4(text, exampleTime, exampleSecret, "us-east-1")
	r.Header.Set("Authorization", fmt.Sprintf("%s Credential=%s, SignedHeaders=%s, Signature=%s", algorithm, exampleScope, headers, signature))
	return received(r)
}

func TestOnlyARequestWithoutABodyMayOmitItsHash(t *testing.T) {
	for _, method := range []string{"GET", "HEAD", "DELETE", "PUT"} {
		_, _, err := serve(at(exampleTime), curlSigned(method, "", ""))
		wantCode(t, err, "")
	}
	r := curlSigned("PUT", "", "added")
	for _, r.ContentLength = range []int64{5, -1} {
		_, _, err := serve(at(exampleTime), r)
		wantCode(t, err, "400 InvalidRequest")
	}
	r.Header.Set(contentSHA256, unsignedPayload)
	_, _, err := serve(at(exampleTime), r)
	wantCode(t, err, mismatch)
}

func TestQuerySignedAsSent(t *testing.T) {
	for _, query := range []string{"tagging", "versionId=1&response-content-type=text/plain"} {
		r := curlSigned("GET", query, "")
		_, _, err := serve(at(exampleTime), r)
		wantCode(t, err, "")
		r.URL.RawQuery += "&acl"
		_, _, err = serve(at(exampleTime), r)
		wantCode(t, err, mismatch)
	}
}

func TestALinkOfVersion2LastsUntilItsDate(t *testing.T) {
	const life = 3650 * 24 * time.Hour
	r := received(minio.PreSignV2(*newRequest("GET", objectURL("k"), ""), exampleID, exampleSecret, int64(life.Seconds()), false))
	for age, want := range map[time.Duration]string{0: "", life - time.Hour: "", life: denied} {
		_, _, err := serve(at(time.Now().Add(age)), r)
		wantCode(t, err, want)
	}
}
