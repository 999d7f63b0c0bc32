//go:build slow

package clienttest

import (
	"errors"
	"io"
	"net"
	"net/http/httputil"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/s3"
)

const forbidden = "403 AccessDenied"

func TestABrokenUploadLeavesNoObject(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	for _, body := range []string{"small", string(noise(2*table.ChunkSize + 5))} {
		g.want("400 BadDigest", "owner", "PUT /shop/a", body, "Content-Md5: 1B2M2Y8AsgTpgAmY7PhCfg==")
		g.want("400 BadDigest", "owner", "PUT /shop/a", body, "X-Amz-Checksum-Crc32: AAAAAA==")
		g.want("400 XAmzContentSHA256Mismatch", "owner", "PUT /shop/a", body, "X-Amz-Content-Sha256: "+strings.Repeat("0", 64))
		whole, err := httputil.DumpRequestOut(g.request("owner", "PUT /shop/a", body), true)
		g.must(err)
		conn, err := net.Dial("tcp", g.Listener.Addr().String())
		g.must(err)
		_, err = conn.Write(whole[:len(whole)-1])
		g.must(errors.Join(err, conn.(*net.TCPConn).CloseWrite()))
		if got := string(g.read(conn)); !strings.Contains(got, "IncompleteBody") {
			t.Errorf("a body that lacks its last byte gets %q", got)
		}
	}
	g.want("400 BadDigest", "owner", "PUT /shop/a", "1\r\nx\r\n0\r\nx-amz-checksum-crc32:AAAAAA==\r\n\r\n",
		"X-Amz-Content-Sha256: STREAMING-UNSIGNED-PAYLOAD-TRAILER", "X-Amz-Trailer: x-amz-checksum-crc32", "X-Amz-Decoded-Content-Length: 1")
	g.want("404 NoSuchKey", "owner", "GET /shop/a", "")
}

func TestAKeyIsHeldToItsRights(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, map[string]string{"app": "read,list,write,delete:shop/app/", "drop": "write:shop"})
	g.want("200", "owner", "PUT /elsewhere", "")
	g.want("200", "owner", "PUT /shop?acl", "", "X-Amz-Acl: public-read-write")
	g.want("200", "owner", "PUT /shop/secret", "secret", "X-Amz-Acl: authenticated-read")
	g.want("200", "app", "PUT /shop/app/a", "mine")
	g.want("200", "app", "GET /shop?prefix=app/", "")
	g.want("404 NoSuchKey", "app", "GET /shop/app/missing", "")
	g.want("409 BucketAlreadyOwnedByYou", "app", "PUT /shop", "")
	for _, line := range []string{
		"GET /shop/secret", "GET /shop/missing", "GET /shop/secret?tagging", "GET /shop/secret?attributes", "PUT /shop/new", "DELETE /shop/secret", "POST /shop/new?uploads",
		"GET /shop", "GET /shop?prefix=app", "GET /shop?list-type=2", "GET /shop?versions", "GET /shop?uploads", "GET /shop?acl", "GET /shop?lifecycle", "PUT /shop?versioning",
		"PUT /shop/app/a?acl", "DELETE /shop", "GET /elsewhere", "GET /nowhere", "PUT /elsewhere", "PUT /nowhere",
	} {
		g.want(forbidden, "app", line, "")
	}
	for _, source := range []string{"shop/secret", "shop/missing", "nowhere/app/a"} {
		g.want(forbidden, "app", "PUT /shop/app/copy", "", "X-Amz-Copy-Source: "+source)
	}
	g.want(forbidden, "app", "PUT /shop/app/a", "", "X-Amz-Acl: public-read")
	if got := g.want("200", "app", "GET /", "").body; !strings.Contains(got, "shop") || strings.Contains(got, "elsewhere") {
		t.Errorf("the buckets are %s", got)
	}
	if got := g.want("200", "app", "GET /shop?prefix=app/&versions&key-marker=a&version-id-marker=null", "").body; strings.Contains(got, "secret") {
		t.Errorf("the versions are %s", got)
	}
	g.want("200", "app", "POST /shop?delete", "<Delete><Object><Key>secret</Key></Object><Object><Key>app/a</Key></Object></Delete>")
	g.want("404 NoSuchKey", "owner", "GET /shop/app/a", "")
	g.want("200", "other", "GET /shop/secret", "")

	g.want("200", "drop", "PUT /shop/dropped", "")
	g.want(forbidden, "drop", "GET /shop/dropped", "")
	g.want(forbidden, "drop", "PUT /shop/dropped?acl", "", "X-Amz-Acl: public-read")
	g.want(forbidden, "other", "GET /elsewhere", "")
}

func TestAnonymousRequestsOnlyRead(t *testing.T) {
	for allowed, outcome := range map[bool]string{false: forbidden, true: "200"} {
		g := newGateway(t, false, s3.Config{Anonymous: allowed}, nil)
		g.want("200", "owner", "PUT /shop?acl", "", "X-Amz-Acl: public-read-write")
		g.want("200", "owner", "PUT /shop/public", "", "X-Amz-Acl: public-read-write")
		g.want("200", "owner", "PUT /shop/private", "")
		g.want(outcome, "", "GET /shop/public?v=2", "")
		g.want(outcome, "", "GET /shop", "")
		for _, line := range []string{"GET /shop/private", "PUT /shop/new", "DELETE /shop/public", "POST /shop/new?uploads", "POST /shop?delete", "PUT /new", "GET /"} {
			g.want(forbidden, "", line, "")
		}
		const part = "--b\r\nContent-Disposition: form-data; name="
		g.want(forbidden, "", "POST /shop", part+"key\r\n\r\nnew\r\n"+part+"file\r\n\r\nx\r\n--b--\r\n", "Content-Type: multipart/form-data; boundary=b")
		g.want("200", "owner", "PUT /shop?publicAccessBlock", "<PublicAccessBlockConfiguration><IgnorePublicAcls>true</IgnorePublicAcls></PublicAccessBlockConfiguration>")
		g.want(forbidden, "", "GET /shop/public", "")
	}
}

func TestInternalBucketsAreOutOfReach(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, map[string]string{"root": "all"})
	g.must(bucket.PutMany(g.Context(), g.store, "_blocks", []bucket.Item{{Key: "a"}}))
	g.want("400 InvalidBucketName", "root", "GET /_blocks/a", "")
	g.want("400 InvalidBucketName", "root", "PUT /_more", "")
	g.want("400 InvalidBucketName", "root", "PUT /shop/a", "", "X-Amz-Copy-Source: _blocks/a")
	if got := g.want("200", "root", "GET /", "").body; strings.Contains(got, "_blocks") {
		t.Errorf("the buckets are %s", got)
	}
}

func TestObjectLock(t *testing.T) {
	g := newGateway(t, false, s3.Config{ComplianceLimit: func() time.Duration { return 30 * 24 * time.Hour }}, map[string]string{"app": "read,write,delete:locked"})
	until := func(days int) string { return time.Now().AddDate(0, 0, days).Format(time.RFC3339) }
	lock := func(mode string, days int) []string {
		return []string{"X-Amz-Object-Lock-Mode: " + mode, "X-Amz-Object-Lock-Retain-Until-Date: " + until(days)}
	}
	retention := func(mode string, days int) string {
		return "<Retention><Mode>" + mode + "</Mode><RetainUntilDate>" + until(days) + "</RetainUntilDate></Retention>"
	}
	put := func(headers ...string) string {
		return "/locked/a?versionId=" + g.want("200", "app", "PUT /locked/a", "", headers...).Get("X-Amz-Version-Id")
	}
	const bypass = "X-Amz-Bypass-Governance-Retention: true"
	g.want("400 InvalidRequest", "owner", "PUT /shop/a", "", lock("GOVERNANCE", 1)...)
	g.want("200", "owner", "PUT /locked", "", "X-Amz-Bucket-Object-Lock-Enabled: true")

	governed := put(lock("GOVERNANCE", 100)...)
	g.want(forbidden, "app", "DELETE "+governed, "", bypass)
	g.want(forbidden, "owner", "DELETE "+governed, "")
	g.want("204", "owner", "DELETE "+governed, "", bypass)

	held := put("X-Amz-Object-Lock-Legal-Hold: ON")
	g.want(forbidden, "owner", "DELETE "+held, "", bypass)
	g.want(forbidden, "app", "PUT "+held+"&legal-hold", "<LegalHold><Status>OFF</Status></LegalHold>")
	g.want("200", "owner", "PUT "+held+"&legal-hold", "<LegalHold><Status>OFF</Status></LegalHold>")
	g.want("204", "app", "DELETE "+held, "")

	strict := put(lock("COMPLIANCE", 10)...)
	g.want(forbidden, "owner", "DELETE "+strict, "", bypass)
	g.want(forbidden, "owner", "PUT "+strict+"&retention", retention("COMPLIANCE", 5), bypass)
	g.want("200", "app", "PUT "+strict+"&retention", retention("COMPLIANCE", 20))
	g.want("400 InvalidRequest", "app", "PUT "+strict+"&retention", retention("COMPLIANCE", 40))
	g.want("400 InvalidRequest", "app", "PUT /locked/b", "", lock("COMPLIANCE", 40)...)
	g.want("400 InvalidRequest", "owner", "PUT /locked?object-lock", `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>
		<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Years>1</Years></DefaultRetention></Rule></ObjectLockConfiguration>`)
}

func TestWhatIsNotImplementedIsRefused(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	const refused = "501 NotImplemented"
	g.want("200", "owner", "PUT /shop/a", "kept", "X-Amz-Storage-Class: STANDARD")
	for _, line := range []string{"PUT /shop?abac", "PUT /shop?website", "DELETE /shop?replication", "DELETE /shop?versioning", "POST /shop/a?restore", "PUT /shop/a?future=1", "PUT /shop/a?partNumber=1", "GET /shop/a?torrent"} {
		g.want(refused, "owner", line, "")
	}
	for _, header := range []string{
		"X-Amz-Server-Side-Encryption: aws:kms", "X-Amz-Storage-Class: GLACIER", "X-Amz-Write-Offset-Bytes: 4", "X-Amz-Future: 1", "X-Amz-If-Match-Size: 4",
		"If-Unmodified-Since: Sat, 29 Oct 1994 19:43:31 GMT", "Content-Range: bytes 0-1/4", "X-Amz-Meta-Snowball-Auto-Extract: true",
	} {
		g.want(refused, "owner", "PUT /shop/a", "", header)
	}
	g.want(refused, "owner", "DELETE /shop/a", "", "If-None-Match: *")
	g.want(refused, "owner", "POST /shop/a?uploads", "", "X-Amz-If-Match-Size: 4")
	rule := func(inner string) string {
		return "<LifecycleConfiguration><Rule><Status>Enabled</Status><Expiration><Days>1</Days></Expiration>" + inner + "</Rule></LifecycleConfiguration>"
	}
	g.want(refused, "owner", "PUT /shop?lifecycle", rule("<Transition><Days>1</Days></Transition>"))
	g.want(refused, "owner", "PUT /shop?lifecycle", rule("<Filter><Prefx>log/</Prefx></Filter>"))
	g.want("400 MalformedXML", "owner", "PUT /shop?lifecycle", rule("<Prefix>log/</Prefix><Filter/>"))
	g.want("400 MalformedXML", "owner", "PUT /shop?lifecycle", rule("<Prefix>log/</Prefix><Prefix/>"))
	g.want("400 MaxMessageLengthExceeded", "owner", "PUT /shop?tagging", strings.Repeat(" ", 64<<10+1))
	g.holds("a", []byte("kept"))
}

func TestAStoreThatTurnsStaleDuringARequestIsMarked(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	g.want("200", "owner", "PUT /shop/a", string(noise(table.ChunkSize+1)))
	g.store.Fail(tabletest.Faults{Read: func(table.Chunk) error {
		g.store.Fail(tabletest.Faults{Stale: "another gateway has taken over"})
		return nil
	}})
	if got := g.want("200", "owner", "GET /shop/a", ""); got.Get(s3.StaleHeader) != "true" {
		t.Error("the response is not marked")
	}
}

func TestNotFoundIsSaidOnlyWhenItIsKnown(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	g.store.Fail(tabletest.Faults{Stale: "it only reads"})
	g.want("404 NoSuchKey", "owner", "GET /shop/a", "")
	g.store.Fail(tabletest.Faults{Stale: "half of the nodes are gone", Unsure: true})
	g.want("503 ServiceUnavailable", "owner", "GET /shop/a", "")
	g.want("503 ServiceUnavailable", "owner", "GET /other/a", "")
}

func TestAFullStoreSaysWhatItNeeds(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	g.store.Fail(tabletest.Faults{Write: table.ErrFull, Needs: 5<<20 - 1})
	response, err := g.Client().Do(g.request("owner", "PUT /shop/a", "a"))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if body, err := io.ReadAll(response.Body); err != nil || !strings.Contains(string(body), "needs 5 MiB more at each node") {
		t.Errorf("%s: %v", body, err)
	}
}

func TestFaultsOfTheStore(t *testing.T) {
	aborted := make(chan s3.Record, 1)
	g := newGateway(t, false, s3.Config{Finished: func(r s3.Record) {
		if r.Aborted && r.Err != nil {
			aborted <- r
		}
	}}, nil)
	if got := g.want("200", "owner", "PUT /shop/a", string(noise(table.ChunkSize+1))); got.Get(s3.StaleHeader) != "" {
		t.Error("a fresh store is marked as stale")
	}
	for err, outcome := range map[error]string{table.ErrUnavailable: "503 ServiceUnavailable", table.ErrReadOnly: forbidden, table.ErrFull: "507 InsufficientStorage"} {
		g.store.Fail(tabletest.Faults{Write: err, Stale: "half of the nodes are gone"})
		g.want(outcome, "owner", "PUT /shop/b", "b")
		g.want(outcome, "owner", "POST /shop?delete", "<Delete><Object><Key>a</Key></Object></Delete>")
		if got := g.want("200", "owner", "HEAD /shop/a", ""); got.Get(s3.StaleHeader) != "true" {
			t.Error("a stale store is not marked")
		}
	}
	var reads atomic.Int32
	g.store.Fail(tabletest.Faults{Read: func(table.Chunk) error {
		if reads.Add(1) == 2 {
			return nil
		}
		return table.ErrUnavailable
	}})
	g.want("503 ServiceUnavailable", "owner", "GET /shop/a", "")
	response, err := g.Client().Do(g.request("owner", "GET /shop/a", ""))
	if err == nil {
		_, err = io.Copy(io.Discard, response.Body)
		response.Body.Close()
	}
	if err == nil {
		t.Fatal("a body that lacks its second chunk ends without an error")
	}
	if r := <-aborted; r.Operation != "GetObject" || r.User != "owner" || r.Key != "a" || r.Sent != table.ChunkSize || !errors.Is(r.Err, table.ErrUnavailable) {
		t.Errorf("the record is %+v", r)
	}
}

// aws-cli sends this header with a copy. No object has annotations, so there is nothing to copy or to leave out.
func TestACopyMayNameADirectiveForAnnotations(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	g.want("200", "owner", "PUT /shop/a", "paid")
	g.want("200", "owner", "PUT /shop/b", "", "X-Amz-Copy-Source: /shop/a", "X-Amz-Object-Annotation-Directive: EXCLUDE")
	g.holds("b", []byte("paid"))
}
