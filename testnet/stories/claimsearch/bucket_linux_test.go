//go:build slow

package claimsearch

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

// bucket is a provider's bucket with object lock, under the world's clock. It takes any key. While it is away it refuses
// every request, since the program would wait minutes for a provider that is silent.
type bucket struct {
	w       *world
	id      string
	objects *remotetest.Memory
	server  *httptest.Server
	isAway  atomic.Bool
	front   atomic.Pointer[remotetest.Front]
}

func newBucket(w *world) *bucket {
	b := &bucket{w: w, id: w.fresh("bucket"), objects: remotetest.NewMemory(w.now)}
	w.must(os.WriteFile(w.keyFile(), []byte("AWS_ACCESS_KEY_ID=owner\nAWS_SECRET_ACCESS_KEY=only-for-this-test\nAWS_REGION=us-east-1\n"), 0o600))
	b.server = httptest.NewServer(http.HandlerFunc(b.throughFront))
	w.t.Cleanup(b.server.Close)
	return b
}

func (w *world) keyFile() string { return w.path("key") }

func (b *bucket) address() string { return "s3:" + b.server.URL + "/" + b.id }
func (b *bucket) name() string    { return b.id }
func (b *bucket) leave()          { b.isAway.Store(true) }
func (b *bucket) comeBack()       { b.isAway.Store(false) }

func (b *bucket) whereabouts() state {
	if b.isAway.Load() {
		return away
	}
	return present
}

func (b *bucket) versions(prefix string) (all []remote.Version) {
	for v := range b.objects.List(context.Background(), prefix) {
		all = append(all, v)
	}
	return all
}

func (b *bucket) wipe() {
	for _, v := range b.versions("") {
		b.objects.Lose(v)
	}
}

func (b *bucket) rot(hit func(name string) bool) {
	for _, v := range b.versions("shards/") {
		if hit(path.Base(v.Name)) {
			b.objects.Rot(v)
		}
	}
}

func (b *bucket) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	out.Header().Set("Date", b.w.now().UTC().Format(http.TimeFormat))
	refuse := func(status int, code, message string) {
		out.WriteHeader(status)
		fmt.Fprintf(out, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
	}
	if b.isAway.Load() {
		refuse(http.StatusForbidden, "AccountProblem", "The account is suspended")
		return
	}
	switch err := b.serve(out, r); {
	case errors.Is(err, remote.ErrNotFound):
		refuse(http.StatusNotFound, "NoSuchKey", "There is no such key")
	case errors.Is(err, remote.ErrLocked):
		refuse(http.StatusForbidden, "AccessDenied", "The object is protected by object lock")
	case err != nil:
		refuse(http.StatusBadRequest, "BadRequest", err.Error())
	}
}

type retention struct {
	XMLName         xml.Name `xml:"Retention"`
	Mode            string
	RetainUntilDate time.Time
}

func (b *bucket) serve(out http.ResponseWriter, r *http.Request) error {
	ctx, query := r.Context(), r.URL.Query()
	_, name, _ := strings.Cut(r.URL.Path[1:], "/")
	v := remote.Version{Name: name, ID: query.Get("versionId")}
	body, err := io.ReadAll(r.Body)
	switch {
	case err != nil, name == "" && r.Method == http.MethodHead:
		return err
	case name == "" && query.Has("versions"):
		return b.list(out, query.Get("prefix"))
	case name == "":
		return errors.New("the bucket knows no such request")
	case query.Has("retention") && r.Method == http.MethodPut:
		var lock retention
		if err := xml.Unmarshal(body, &lock); err != nil {
			return err
		}
		return b.objects.Lock(ctx, v, lock.RetainUntilDate)
	case query.Has("retention"):
		until, err := b.objects.LockedUntil(ctx, v)
		if err != nil {
			return err
		}
		return xml.NewEncoder(out).Encode(retention{Mode: "COMPLIANCE", RetainUntilDate: until})
	case r.Method == http.MethodPut:
		until, _ := time.Parse(time.RFC3339, r.Header.Get("X-Amz-Object-Lock-Retain-Until-Date")) // none is no lock
		v, err = b.objects.Put(ctx, name, body, until)
		out.Header().Set("ETag", `"`+v.ETag+`"`)
		out.Header().Set("X-Amz-Version-Id", v.ID)
		return err
	case r.Method == http.MethodDelete:
		if err = b.objects.Delete(ctx, v); err == nil {
			out.WriteHeader(http.StatusNoContent)
		}
		return err
	}
	object, err := b.objects.Get(ctx, v, 0, remote.ToEnd)
	if err != nil {
		return err
	}
	content, _ := io.ReadAll(object) // it is in memory
	http.ServeContent(out, r, "", b.w.now(), bytes.NewReader(content))
	return nil
}

func (b *bucket) list(out io.Writer, prefix string) error {
	type version struct {
		XMLName      xml.Name
		Key          string
		ID           string `xml:"VersionId"`
		LastModified time.Time
		ETag         string
		Size         int64
	}
	var page struct {
		XMLName     xml.Name `xml:"ListVersionsResult"`
		IsTruncated bool
		Versions    []version
	}
	for _, v := range b.versions(prefix) {
		element := xml.Name{Local: "Version"}
		if v.Marker {
			element.Local = "DeleteMarker"
		}
		page.Versions = append(page.Versions, version{element, v.Name, v.ID, v.Uploaded.UTC(), `"` + v.ETag + `"`, v.Size})
	}
	return xml.NewEncoder(out).Encode(page)
}
