//go:build slow

package clienttest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/s3"
	"holdfast/s3key"
)

// platform is a gateway whose keys "owner" and "platform" are in a file, and whose bucket has object lock.
type platform struct {
	*gateway
	file  string
	ahead atomic.Int64 // of its clock
}

func newPlatform(t *testing.T) *platform {
	p := &platform{gateway: &gateway{T: t}, file: filepath.Join(t.TempDir(), "keys.toml")}
	for _, name := range []string{"owner", "platform"} {
		p.must(accesskeys.Add(t.Context(), p.file, accesskeys.Key{Name: name, ID: name, Secret: secret, Rights: []accesskeys.Right{{Actions: accesskeys.All}}}))
	}
	w, err := accesskeys.Watch(p.file, nil)
	p.must(err)
	now := func() time.Time { return time.Now().Add(time.Duration(p.ahead.Load())) }
	p.Server = httptest.NewServer(s3.New(s3.Config{Store: &tabletest.Memory{}, Keys: w.Current, Now: now}))
	t.Cleanup(p.Close)
	p.want("200", "owner", "PUT /shop", "", "X-Amz-Bucket-Object-Lock-Enabled: true")
	p.want("200", "owner", "PUT /shop/12/a", "good")
	return p
}

func (p *platform) change(how func(*accesskeys.Key)) {
	_, err := accesskeys.Change(p.Context(), p.file, "platform", how)
	p.must(err)
}

type interrupted struct {
	io.ReadCloser
	first func()
}

func (b interrupted) Read(p []byte) (int, error) {
	b.first()
	return b.ReadCloser.Read(p)
}

// during returns the status of a request. The event comes after its key was accepted, and before its body.
func (p *platform) during(event func(*platform), user, line, body string) int {
	r, w := p.request(user, line, body), httptest.NewRecorder()
	r.RequestURI = r.URL.RequestURI()
	r.Body = interrupted{r.Body, sync.OnceFunc(func() { event(p) })}
	p.Config.Handler.ServeHTTP(w, r)
	return w.Code
}

func TestARunningRequestChangesNothingOnceItsKeyIsTakenAway(t *testing.T) {
	for name, event := range map[string]func(*platform){
		"revoked":    func(p *platform) { p.must(accesskeys.Revoke(p.Context(), p.file, "platform", time.Now(), "shop/12/")) },
		"removed":    func(p *platform) { _, err := accesskeys.Remove(p.Context(), p.file, "platform"); p.must(err) },
		"new secret": func(p *platform) { p.change(func(k *accesskeys.Key) { k.Secret += "2" }) },
		"narrowed":   func(p *platform) { p.change(func(k *accesskeys.Key) { k.Rights[0].Actions = accesskeys.Read }) },
	} {
		for line, body := range map[string]string{
			"PUT /shop/12/a":            "junk",
			"PUT /shop/12/a?legal-hold": "<LegalHold><Status>ON</Status></LegalHold>",
			"POST /shop?delete":         "<Delete><Object><Key>12/a</Key></Object></Delete>",
		} {
			p := newPlatform(t)
			refusesEachKey := name == "narrowed" && line == "POST /shop?delete"
			if status := p.during(event, p.derive("platform", s3key.All), line, body); status != http.StatusForbidden && !refusesEachKey {
				t.Errorf("%s, %s: status %d", name, line, status)
			}
			p.holds("12/a", []byte("good"))
		}
	}
}

func TestARunningUploadOutlastsItsKeysEndAndOtherRevocations(t *testing.T) {
	p := newPlatform(t)
	status := p.during(func(p *platform) {
		p.ahead.Store(int64(2 * time.Hour))
		p.must(accesskeys.Revoke(p.Context(), p.file, "platform", time.Now(), "shop/13/"))
	}, p.derive("platform", s3key.All), "PUT /shop/12/a", "new")
	if status != http.StatusOK {
		t.Errorf("status %d", status)
	}
}

func TestDerivedKeysCanBeDeniedLocksBeyondTheDefault(t *testing.T) {
	const denied, day = "403 AccessDenied", 24 * time.Hour
	p := newPlatform(t)
	merchant := p.derive("platform", s3key.All)
	ask := func(outcome, user, mode string, span time.Duration) {
		t.Helper()
		until := time.Now().Add(span).UTC().Format(time.RFC3339)
		lock := []string{"X-Amz-Object-Lock-Mode: " + mode, "X-Amz-Object-Lock-Retain-Until-Date: " + until}
		p.want(outcome, user, "PUT /shop/12/b", "x", lock...)
		p.want(outcome, user, "POST /shop/12/b?uploads", "", lock...)
		p.want(outcome, user, "PUT /shop/12/b", "", append(lock, "X-Amz-Copy-Source: /shop/12/a")...)
		p.want(outcome, user, "PUT /shop/12/b?retention", "<Retention><Mode>"+mode+"</Mode><RetainUntilDate>"+until+"</RetainUntilDate></Retention>")
	}
	ask("200", merchant, "GOVERNANCE", time.Hour)
	p.change(func(k *accesskeys.Key) { k.NoDerivedLocks = true })
	ask(denied, merchant, "GOVERNANCE", time.Hour)
	p.want("200", "owner", "PUT /shop?object-lock", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>"+
		"<Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>")
	ask("200", merchant, "GOVERNANCE", time.Hour)
	ask(denied, merchant, "GOVERNANCE", 2*day)
	ask(denied, merchant, "COMPLIANCE", time.Hour)
	ask("200", "platform", "COMPLIANCE", 2*day)
	p.want("200", merchant, "PUT /shop/12/c", "x")
	p.want(denied, merchant, "PUT /shop/12/c", "x", "X-Amz-Object-Lock-Legal-Hold: ON")
	p.want(denied, merchant, "PUT /shop/12/c?legal-hold", "<LegalHold><Status>ON</Status></LegalHold>")
}
