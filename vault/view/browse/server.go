package browse

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"net"
	"net/http"
	"strings"

	"holdfast/internal/visible"
	"holdfast/internal/webpage"
	"holdfast/vault/view/tree"
)

// ErrAddress refuses an address that other machines could reach.
var ErrAddress = webpage.ErrAddress

const methods = "OPTIONS, GET, HEAD, PROPFIND"

// Server is a port on loopback and its secret.
type Server struct {
	listener net.Listener
	secret   string
}

// Listen opens a port. The caller closes the Server.
func Listen(ctx context.Context, address string) (*Server, error) {
	l, err := webpage.Listen(ctx, address)
	if err != nil {
		return nil, err
	}
	return &Server{l, strings.ToLower(rand.Text())}, nil
}

// URL is the address of the pages and of WebDAV. It lets any user of this machine read every file.
func (s *Server) URL() string { return "http://" + s.listener.Addr().String() + "/" + s.secret + "/" }

// Close gives the port back.
func (s *Server) Close() { s.listener.Close() }

// Serve answers until ctx ends, and then breaks off the downloads that are running.
func (s *Server) Serve(ctx context.Context, t *tree.Tree) error {
	return webpage.Serve(ctx, s.listener, newHandler(t, s.secret))
}

type handler struct {
	t      *tree.Tree
	secret string
	page   *webpage.Page
}

func newHandler(t *tree.Tree, secret string) http.Handler {
	return webpage.Strict(&handler{t, secret, webpage.Parse(files, "page.html", nil)})
}

// ServeHTTP implements http.Handler.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	secret, at, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	switch {
	case !webpage.IsLoopback(r.Host):
		http.Error(w, "this server answers only to localhost and loopback addresses", http.StatusForbidden)
	case r.Method == http.MethodOptions: // Explorer asks this of /; without locks, Finder mounts read-only
		w.Header().Set("Allow", methods)
		w.Header().Set("DAV", "1")
		w.Header().Set("MS-Author-Via", "DAV")
	case subtle.ConstantTimeCompare([]byte(secret), []byte(h.secret)) != 1:
		http.Error(w, "open the whole address that holdfast browse has printed; it changes with every start", http.StatusNotFound)
	case r.Method == "PROPFIND":
		h.propfind(w, r, at)
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		w.Header().Set("Allow", methods)
		http.Error(w, "snapshots are read-only", http.StatusMethodNotAllowed)
	case strings.HasPrefix(at, "assets/"):
		webpage.Asset(w, r)
	default:
		h.get(w, r, at)
	}
}

func (h *handler) get(w http.ResponseWriter, r *http.Request, at string) {
	e, err := h.t.Find(r.Context(), at)
	switch {
	case err != nil:
		refuse(w, err)
	case e.IsDir() && !r.URL.Query().Has("zip"):
		h.show(w, r, e)
	default:
		if err := Send(w, r, h.t, e); err != nil {
			refuse(w, err)
		}
	}
}

// Send answers with a file, or with a folder as a zip. A browser saves it, and never runs it. If the data cannot be
// read before the first byte is sent, Send writes nothing and returns the error.
func Send(w http.ResponseWriter, r *http.Request, t *tree.Tree, e tree.Entry) error {
	if !isOffered(e) {
		http.Error(w, "links and special files cannot be downloaded; use holdfast restore", http.StatusNotFound)
		return nil
	}
	h := &handler{t: t}
	if e.IsDir() {
		return h.zip(w, r, e)
	}
	return h.download(w, r, e)
}

func refuse(w http.ResponseWriter, err error) {
	if errors.Is(err, tree.ErrNotFound) {
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	http.Error(w, visible.Text(err.Error())+"\ntry again; holdfast check says whether data is lost", http.StatusBadGateway)
}

// abort breaks the connection, so that no client takes a part of an answer for all of it.
func abort() { panic(http.ErrAbortHandler) }
