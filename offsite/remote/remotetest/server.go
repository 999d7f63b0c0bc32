package remotetest

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/offsite/remote"
)

// Host is the name of every Server, and Bucket that of its bucket.
const (
	Host   = "s3.provider.test"
	Bucket = "copy"
)

// pageSize is small, so that every listing has several pages.
const pageSize = 3

// Front stands before a Server. It answers a request itself, or passes it on.
type Front func(w http.ResponseWriter, r *http.Request, next http.Handler)

// Server is an S3 server on loopback for a Memory. It checks no signature.
type Server struct {
	*Memory
	Clock *Clock // of the clients' waits

	http  *httptest.Server
	front atomic.Pointer[Front]
}

// NewServer starts a server for the time of a test. Start is httptest.NewServer or httptest.NewTLSServer.
func NewServer(t testing.TB, m *Memory, start func(http.Handler) *httptest.Server) *Server {
	s := &Server{Memory: m, Clock: new(Clock)}
	s.SetFront(nil)
	s.http = start(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Date", m.Now().UTC().Format(http.TimeFormat))
		(*s.front.Load())(w, r, http.HandlerFunc(s.serve))
	}))
	t.Cleanup(s.http.Close)
	return s
}

// SetFront replaces the front; nil is none.
func (s *Server) SetFront(f Front) {
	if f == nil {
		f = func(w http.ResponseWriter, r *http.Request, next http.Handler) { next.ServeHTTP(w, r) }
	}
	s.front.Store(&f)
}

// HTTP returns the server's socket and certificate.
func (s *Server) HTTP() *httptest.Server { return s.http }

// Open is remote.Open with the server's Clock. Every host's name leads to the server, and none is looked up.
func (s *Server) Open(a remote.Address, c remote.Credentials, o remote.Options) (remote.Conn, error) {
	o.Clock = s.Clock
	o.Dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, s.http.Listener.Addr().String())
	}
	return remote.Open(a, c, o)
}

// Refuse writes an error of S3.
func Refuse(w http.ResponseWriter, status int, code, message string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
}

// KeyOf returns the name of a request's object, and "" if it is about the bucket.
func KeyOf(r *http.Request) string {
	if strings.HasPrefix(r.Host, Bucket+".") {
		return strings.TrimPrefix(r.URL.Path, "/")
	}
	return strings.TrimPrefix(r.URL.Path, "/"+Bucket+"/")
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	var err error
	query := r.URL.Query()
	v := remote.Version{Name: KeyOf(r), ID: query.Get("versionId")}
	switch {
	case v.Name == "":
		err = s.serveBucket(w, r)
	case query.Has("retention"):
		err = s.serveLock(w, r, v)
	case r.Method == http.MethodPut:
		err = s.servePut(w, r, v.Name)
	case r.Method == http.MethodDelete:
		err = s.Delete(r.Context(), v)
	default:
		err = s.serveGet(w, r, v)
	}
	switch {
	case errors.Is(err, remote.ErrNotFound):
		Refuse(w, http.StatusNotFound, "NoSuchKey", "")
	case errors.Is(err, remote.ErrLocked):
		Refuse(w, http.StatusForbidden, "AccessDenied", "object protected by object lock")
	case errors.Is(err, remote.ErrNoLocks):
		Refuse(w, http.StatusNotFound, "ObjectLockConfigurationNotFoundError", "")
	case err != nil:
		Refuse(w, http.StatusInternalServerError, "InternalError", "")
	}
}

func (s *Server) servePut(w http.ResponseWriter, r *http.Request, name string) error {
	content, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	until, _ := time.Parse(time.RFC3339, r.Header.Get("X-Amz-Object-Lock-Retain-Until-Date")) // zero without a lock
	v, err := s.Put(r.Context(), name, content, until)
	w.Header().Set("ETag", `"`+v.ETag+`"`)
	w.Header().Set("X-Amz-Version-Id", v.ID)
	return err
}

func (s *Server) serveGet(w http.ResponseWriter, r *http.Request, v remote.Version) error {
	body, err := s.Get(r.Context(), v, 0, remote.ToEnd)
	if err != nil {
		return err
	}
	content, err := io.ReadAll(body)
	if err == nil {
		w.Header().Set("Content-Type", "application/octet-stream")
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(string(content)))
	}
	return err
}

func (s *Server) serveLock(w http.ResponseWriter, r *http.Request, v remote.Version) error {
	if r.Method == http.MethodPut {
		var asked struct{ RetainUntilDate time.Time }
		if err := xml.NewDecoder(r.Body).Decode(&asked); err != nil {
			return err
		}
		return s.Lock(r.Context(), v, asked.RetainUntilDate)
	}
	until, err := s.LockedUntil(r.Context(), v)
	if err != nil || until.IsZero() {
		return cmp.Or(err, remote.ErrNoLocks)
	}
	fmt.Fprintf(w, "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>%s</RetainUntilDate></Retention>", until.UTC().Format(time.RFC3339))
	return nil
}

func (s *Server) serveBucket(w http.ResponseWriter, r *http.Request) error {
	switch query := r.URL.Query(); {
	case query.Has("prefix"):
		return s.serveListing(r.Context(), w, query)
	case query.Has("location"):
		io.WriteString(w, "<LocationConstraint/>")
	case query.Has("object-lock") && s.NoLocks:
		return remote.ErrNoLocks
	case query.Has("object-lock"):
		io.WriteString(w, "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>")
	}
	return nil
}

// listed returns what a listing shows after its marker.
func (s *Server) listed(ctx context.Context, query url.Values) (all []remote.Version, _ error) {
	after, previous := cmp.Or(query.Get("key-marker"), query.Get("continuation-token")), ""
	for v, err := range s.List(ctx, query.Get("prefix")) {
		if err != nil {
			return nil, err
		}
		if isCurrent := v.Name != previous && !v.Marker; isCurrent || query.Has("versions") {
			all = append(all, v)
		}
		previous = v.Name
	}
	marked := slices.IndexFunc(all, func(v remote.Version) bool { return v.Name == after && v.ID == query.Get("version-id-marker") })
	if marked >= 0 {
		return all[marked+1:], nil
	}
	return slices.DeleteFunc(all, func(v remote.Version) bool { return v.Name <= after }), nil
}

func (s *Server) serveListing(ctx context.Context, w io.Writer, query url.Values) error {
	all, err := s.listed(ctx, query)
	if err != nil {
		return err
	}
	root, versions := "ListBucketResult", query.Has("versions")
	if versions {
		root = "ListVersionsResult"
	}
	fmt.Fprintf(w, "<%s><Name>%s</Name><EncodingType>url</EncodingType><IsTruncated>%t</IsTruncated>", root, Bucket, len(all) > pageSize)
	for i, v := range all[:min(len(all), pageSize)] {
		writeEntry(w, v, versions)
		switch isLast := i == pageSize-1; {
		case isLast && versions:
			fmt.Fprintf(w, "<NextKeyMarker>%s</NextKeyMarker><NextVersionIdMarker>%s</NextVersionIdMarker>", url.QueryEscape(v.Name), v.ID)
		case isLast:
			fmt.Fprintf(w, "<NextContinuationToken>%s</NextContinuationToken>", strings.ReplaceAll(v.Name, "&", "&amp;"))
		}
	}
	fmt.Fprintf(w, "</%s>", root)
	return nil
}

func writeEntry(w io.Writer, v remote.Version, versions bool) {
	kind, id := "Contents", ""
	if versions {
		kind, id = "Version", "<VersionId>"+cmp.Or(v.ID, "null")+"</VersionId>"
	}
	if v.Marker {
		kind = "DeleteMarker"
	}
	fmt.Fprintf(w, `<%s><Key>%s</Key>%s<ETag>"%s"</ETag><Size>%d</Size><LastModified>%s</LastModified></%[1]s>`,
		kind, url.QueryEscape(v.Name), id, v.ETag, v.Size, v.Uploaded.UTC().Format(time.RFC3339Nano))
}
