package browse

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"path"
	"time"

	"golang.org/x/net/webdav"

	"holdfast/snapshot"
	"holdfast/vault/view/tree"
)

const (
	longPropfind = 64 << 10
	listingRoom  = 256 << 20 // the library wants a whole folder in memory
	listedBulk   = 200       // what an entry takes besides its name
)

var errLargeFolder = errors.New("this folder has too many entries for WebDAV; use the web page or holdfast restore")

// isOffered reports whether HTTP has a form for an entry.
func isOffered(e tree.Entry) bool { return e.IsDir() || e.Node.Type == snapshot.File }

// propfind reads all that the answer needs before it begins: after an error midway, the library would
// send a well-formed list that lacks entries.
func (h *handler) propfind(w http.ResponseWriter, r *http.Request, at string) {
	depth := r.Header.Get("Depth")
	if depth != "0" && depth != "1" {
		http.Error(w, "Depth must be 0 or 1", http.StatusForbidden)
		return
	}
	l, err := h.listing(r.Context(), at, depth == "1")
	if err != nil {
		refuse(w, err)
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, longPropfind)
	(&webdav.Handler{Prefix: "/" + h.secret, FileSystem: l, LockSystem: webdav.NewMemLS()}).ServeHTTP(w, r)
}

// listing is the webdav.FileSystem of one PROPFIND: an entry, and perhaps those in it.
type listing struct {
	at     string
	self   *resource
	byName map[string]*resource
}

func (h *handler) listing(ctx context.Context, at string, inside bool) (*listing, error) {
	e, err := h.t.Find(ctx, at)
	if err != nil {
		return nil, err
	}
	if !isOffered(e) {
		return nil, tree.ErrNotFound
	}
	l, room := &listing{path.Clean("/" + at), resourceOf(e), map[string]*resource{}}, listingRoom
	if !inside || !e.IsDir() {
		return l, nil
	}
	for child, err := range h.t.List(ctx, e) {
		if err != nil {
			return nil, err
		}
		if room -= listedBulk + len(child.Name); room < 0 {
			return nil, errLargeFolder
		}
		if child = child.Follow(); isOffered(child) {
			l.byName[child.Name] = resourceOf(child)
			l.self.inside = append(l.self.inside, l.byName[child.Name])
		}
	}
	return l, nil
}

func (l *listing) find(name string) (*resource, error) {
	if path.Clean("/"+name) == l.at {
		return l.self, nil
	}
	if r := l.byName[path.Base(name)]; r != nil {
		return r, nil
	}
	return nil, fs.ErrNotExist
}

func (l *listing) OpenFile(_ context.Context, name string, _ int, _ fs.FileMode) (webdav.File, error) {
	return l.find(name)
}
func (l *listing) Stat(_ context.Context, name string) (fs.FileInfo, error) { return l.find(name) }
func (*listing) Mkdir(context.Context, string, fs.FileMode) error           { return fs.ErrPermission }
func (*listing) RemoveAll(context.Context, string) error                    { return fs.ErrPermission }
func (*listing) Rename(context.Context, string, string) error               { return fs.ErrPermission }

// resource is an entry's properties, as a webdav.File and its fs.FileInfo. It states its type and ETag,
// so that a listing reads no content; download serves that.
type resource struct {
	name, etag string
	size       int64
	mode       fs.FileMode
	modified   time.Time
	inside     []fs.FileInfo
}

func resourceOf(e tree.Entry) *resource {
	r := &resource{name: e.Name, etag: etag(e), size: e.Node.Size, mode: 0o444, modified: e.Node.MTime.Time()}
	if e.IsDir() {
		r.mode = fs.ModeDir | 0o555
	}
	return r
}

func (r *resource) Name() string                              { return r.name }
func (r *resource) Size() int64                               { return r.size }
func (r *resource) Mode() fs.FileMode                         { return r.mode }
func (r *resource) ModTime() time.Time                        { return r.modified }
func (r *resource) IsDir() bool                               { return r.mode.IsDir() }
func (r *resource) ETag(context.Context) (string, error)      { return r.etag, nil }
func (r *resource) Stat() (fs.FileInfo, error)                { return r, nil }
func (r *resource) Readdir(int) ([]fs.FileInfo, error)        { return r.inside, nil }
func (*resource) ContentType(context.Context) (string, error) { return opaque, nil }
func (*resource) Sys() any                                    { return nil }
func (*resource) Close() error                                { return nil }
func (*resource) Read([]byte) (int, error)                    { return 0, errors.ErrUnsupported }
func (*resource) Seek(int64, int) (int64, error)              { return 0, errors.ErrUnsupported }
func (*resource) Write([]byte) (int, error)                   { return 0, fs.ErrPermission }
