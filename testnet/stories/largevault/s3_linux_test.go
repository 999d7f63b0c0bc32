//go:build slow

package largevault

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

const bucketName = "copy"

// ServeHTTP answers the requests of S3 that an off-site copy needs. It checks no signature.
func (p *provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Date", p.now().UTC().Format(http.TimeFormat))
	query := r.URL.Query()
	v := remote.Version{Name: strings.TrimLeft(strings.TrimPrefix(r.URL.Path, "/"+bucketName), "/")}
	var err error
	switch {
	case v.Name == "":
		p.serveBucket(w, query)
	case query.Has("retention"):
		err = p.serveLock(w, r, v)
	case r.Method == http.MethodPut:
		err = p.servePut(w, r, v.Name)
	case r.Method == http.MethodDelete:
		err = p.Delete(r.Context(), v)
	default:
		err = p.serveGet(w, r, v)
	}
	switch {
	case errors.Is(err, remote.ErrNotFound):
		remotetest.Refuse(w, http.StatusNotFound, "NoSuchKey", "")
	case errors.Is(err, remote.ErrLocked):
		remotetest.Refuse(w, http.StatusForbidden, "AccessDenied", "object protected by object lock")
	case err != nil:
		remotetest.Refuse(w, http.StatusInternalServerError, "InternalError", "")
	}
}

func (p *provider) servePut(w http.ResponseWriter, r *http.Request, name string) error {
	content, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	until, _ := time.Parse(time.RFC3339, r.Header.Get("X-Amz-Object-Lock-Retain-Until-Date")) // zero without a lock
	v, err := p.Put(r.Context(), name, content, until)
	w.Header().Set("ETag", `"`+v.ETag+`"`)
	w.Header().Set("X-Amz-Version-Id", v.ID)
	return err
}

func (p *provider) serveGet(w http.ResponseWriter, r *http.Request, v remote.Version) error {
	content, err := p.open(v)
	if err == nil {
		w.Header().Set("Content-Type", "application/octet-stream")
		http.ServeContent(w, r, "", time.Time{}, content)
	}
	return err
}

func (p *provider) serveLock(w http.ResponseWriter, r *http.Request, v remote.Version) error {
	if r.Method == http.MethodPut {
		var asked struct{ RetainUntilDate time.Time }
		if err := xml.NewDecoder(r.Body).Decode(&asked); err != nil {
			return err
		}
		return p.Lock(r.Context(), v, asked.RetainUntilDate)
	}
	until, err := p.LockedUntil(r.Context(), v)
	if err != nil || until.IsZero() {
		return cmp.Or(err, remote.ErrNotFound)
	}
	fmt.Fprintf(w, "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>%s</RetainUntilDate></Retention>", until.UTC().Format(time.RFC3339))
	return nil
}

func (p *provider) serveBucket(w io.Writer, query url.Values) {
	switch {
	case query.Has("versions"):
		writeListing(w, p.page(query.Get("prefix"), query.Get("key-marker")))
	case query.Has("location"):
		io.WriteString(w, "<LocationConstraint/>")
	case query.Has("object-lock"):
		io.WriteString(w, "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>")
	}
}

func writeListing(w io.Writer, page []remote.Version) {
	isFull := len(page) == pageSize
	fmt.Fprintf(w, "<ListVersionsResult><Name>%s</Name><EncodingType>url</EncodingType><IsTruncated>%t</IsTruncated>", bucketName, isFull)
	for _, v := range page {
		fmt.Fprintf(w, `<Version><Key>%s</Key><VersionId>%s</VersionId><ETag>"%s"</ETag><Size>%d</Size><LastModified>%s</LastModified></Version>`,
			url.QueryEscape(v.Name), v.ID, v.ETag, v.Size, v.Uploaded.UTC().Format(time.RFC3339))
	}
	if isFull {
		last := page[pageSize-1]
		fmt.Fprintf(w, "<NextKeyMarker>%s</NextKeyMarker><NextVersionIdMarker>%s</NextVersionIdMarker>", url.QueryEscape(last.Name), last.ID)
	}
	io.WriteString(w, "</ListVersionsResult>")
}
