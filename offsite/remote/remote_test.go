//go:build slow

package remote_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

var key = remote.Credentials{AccessKey: "test-key", SecretKey: "secret-of-the-test", Region: "us-east-1"}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t testing.TB, address string, o remote.Options) remote.Conn {
	a, err := remote.ParseAddress(address)
	must(t, err)
	c, err := remote.Open(a, key, o)
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

func TestFolder(t *testing.T) { remotetest.Suite(t, open(t, t.TempDir(), remote.Options{}), false) }

func TestMemory(t *testing.T) { remotetest.Suite(t, remotetest.NewMemory(time.Now), true) }

func TestFolderThatGoesAwayIsNotMadeAgain(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("an open folder cannot be renamed")
	}
	dir := filepath.Join(t.TempDir(), "disk")
	must(t, os.Mkdir(dir, 0o700))
	c := open(t, dir, remote.Options{})
	must(t, errors.Join(os.Rename(dir, dir+"-away"), os.Mkdir(dir, 0o700)))
	_, err := c.Put(t.Context(), "a/b", []byte("x"), time.Time{})
	if left, _ := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("%v; the mount point has %v", err, left)
	}
}

func TestUploadObeysItsLimit(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		c, begun := open(t, dir, remote.Options{Upload: 100 << 10}), time.Now()
		_, err := c.Put(t.Context(), "a", make([]byte, 1032<<10), time.Time{})
		if must(t, err); time.Since(begun).Round(time.Second) != 10*time.Second {
			t.Errorf("it took %v", time.Since(begun))
		}
	})
}

// A job's copy ends at a deadline. Any other error would be an alarm.
func TestLimitedUploadEndsWithItsContext(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := open(t, dir, remote.Options{Upload: 100 << 10}).Put(ctx, "a", make([]byte, 1<<20), time.Time{})
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() == nil {
			t.Errorf("%v, and the context says %v", err, ctx.Err())
		}
	})
}

func TestAddresses(t *testing.T) {
	for text, want := range map[string]string{
		"s3:https://S3.example.com/shop-copy/":        "s3:https://s3.example.com/shop-copy",
		" copy: s3:https://s3.example.com/shop\r":     "s3:https://s3.example.com/shop",
		"s3:s3.example.com/shop/a/b":                  "s3:https://s3.example.com/shop/a/b",
		"s3:http://127.0.0.1:9000/shop":               "s3:http://127.0.0.1:9000/shop",
		"https://s3.example.com/shop":                 "s3:https://s3.example.com/shop",
		"s3:https://Shop.s3.example.com/":             "s3:https://shop.s3.example.com",
		"https://shop-125.cos.ap-beijing.example.com": "s3:https://shop-125.cos.ap-beijing.example.com",
		"s3:https://shop.example.com/copy":            "s3:https://shop.example.com/copy",
		"s3:https://s3.example.com":                   "",
		"s3:https://example.com":                      "",
		"s3:http://127.0.0.1:9000":                    "",
		"":                                            "",
		"s3://shop":                                   "",
		"s3:https://host":                             "",
		"s3:https://host/shop/../x":                   "",
		"s3:https://host/shop?x=1":                    "",
		"s3:ftp://host/shop":                          "",
		"s3:https://id:s3cr3t@host/shop":              "",
		"https://id:s3cr3t@host/shop":                 "",
		"sftp:host:/copy":                             "",
	} {
		a, err := remote.ParseAddress(text)
		if a.String() != want || (err == nil) != (want != "") || strings.Contains(fmt.Sprint(err), "s3cr3t") {
			t.Errorf("%q: %q, %v", text, a, err)
		}
	}
}

func FuzzAddress(f *testing.F) {
	for _, seed := range []string{"s3:https://host:9000/bucket/a", "s3:[::1]/bucket", "https://shop.s3.example.com", "/media/usb", "usb", friendText, friendText + ",calls=4840,router=auto"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		a, err := remote.ParseAddress(text)
		if again, _ := remote.ParseAddress(a.String()); err == nil && again != a {
			t.Errorf("%q is %q, and then %q", text, a, again)
		}
	})
}

// provider answers every request with one refusal.
func provider(t *testing.T, status int, code, message string) (address string, puts *atomic.Int64) {
	puts = new(atomic.Int64)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			puts.Add(1)
		}
		w.WriteHeader(status)
		fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
	}))
	t.Cleanup(server.Close)
	return "s3:" + server.URL + "/bucket", puts
}

func TestRefusals(t *testing.T) {
	for _, c := range []struct {
		status        int
		code, message string
		want          error
	}{
		{403, "InvalidAccessKeyId", "no such key", remote.ErrRefused},
		{403, "SignatureDoesNotMatch", "wrong secret", remote.ErrRefused},
		{403, "RequestTimeTooSkewed", "too large", remote.ErrClock},
		{403, "AccessDenied", "Access Denied because object protected by object lock.", remote.ErrLocked},
		{400, "InvalidRequest", "Bucket is missing Object Lock Configuration", remote.ErrNoLocks},
		{404, "NoSuchBucket", "gone", remote.ErrNoBucket},
		{404, "NoSuchVersion", "gone", remote.ErrNotFound},
		{403, "AccessDenied", "Cannot upload files, storage cap exceeded.", remote.ErrCapped},
		{403, "download_cap_exceeded", "", remote.ErrCapped},
		{403, "QuotaExceeded", "", remote.ErrCapped},
		{507, "XMinioStorageFull", "", remote.ErrCapped},
		{403, "InvalidObjectState", "not valid for the storage class", remote.ErrArchived},
		{429, "TooManyRequests", "quota of requests exceeded", remote.ErrAway},
		{400, "RequestTimeout", "", remote.ErrAway},
		{500, "InternalError", "", remote.ErrAway},
		{200, "InternalError", "", remote.ErrAway},
		{404, "", "a proxy without its server", remote.ErrAway},
		{501, "NotImplemented", "", remote.ErrAnswer},
		{400, "Unheard", "", remote.ErrAnswer},
	} {
		address, _ := provider(t, c.status, c.code, c.message)
		_, err := open(t, address, remote.Options{Clock: new(remotetest.Clock)}).Put(t.Context(), "a", []byte("x"), time.Time{})
		isVerdict := c.want == remote.ErrNotFound || c.want == remote.ErrLocked || c.want == remote.ErrNoLocks
		if !errors.Is(err, c.want) || remote.SaysNothing(err) == isVerdict {
			t.Errorf("%d %s: %v", c.status, c.code, err)
		}
	}
}

func TestWrongClockSetsNoLock(t *testing.T) {
	address, puts := provider(t, http.StatusOK, "", "")
	ahead := func() time.Time { return time.Now().AddDate(10, 0, 0) }
	c := open(t, address, remote.Options{Now: ahead})
	_, err := c.Put(t.Context(), "a", []byte("x"), ahead())
	if renewed := c.Lock(t.Context(), remote.Version{Name: "a"}, ahead()); !errors.Is(err, remote.ErrClock) || !errors.Is(renewed, remote.ErrClock) || puts.Load() > 0 {
		t.Errorf("%v; %v; %d requests", err, renewed, puts.Load())
	}
}
