package browse

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"holdfast/internal/visible"
	"holdfast/internal/webpage"
	"holdfast/vault/tree"
)

// ErrAddress refuses an address that other machines could reach.
var ErrAddress = errors.New("not a loopback address with a port, such as 127.0.0.1:8080")

const methods = "OPTIONS, GET, HEAD, PROPFIND"

// Server is a port on loopback and its secret.
type Server struct {
	listener net.Listener
	secret   string
}

// Listen opens a port. The caller closes the Server.
func Listen(ctx context.Context, address string) (*Server, error) {
	at, err := netip.ParseAddrPort(strings.Replace(address, "localhost:", "127.0.0.1:", 1))
	if err != nil || !at.Addr().IsLoopback() {
		return nil, fmt.Errorf("%q is %w", address, ErrAddress)
	}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", at.String())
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
	server := &http.Server{
		Handler: newHandler(t, s.secret), ErrorLog: log.New(io.Discard, "", 0),
		ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 128 << 10,
	}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	if err := server.Serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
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
	case !isLoopback(r.Host):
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

// isLoopback refuses a site whose name was pointed at this machine. Any port passes, for tunnels.
func isLoopback(host string) bool {
	name := (&url.URL{Host: host}).Hostname()
	ip, _ := netip.ParseAddr(name)
	return ip.IsLoopback() || strings.EqualFold(name, "localhost")
}

func (h *handler) get(w http.ResponseWriter, r *http.Request, at string) {
	e, err := h.t.Find(r.Context(), at)
	switch {
	case err != nil:
		refuse(w, err)
	case !isOffered(e):
		http.Error(w, "links and special files cannot be downloaded; use holdfast restore", http.StatusNotFound)
	case !e.IsDir():
		h.download(w, r, e)
	case r.URL.Query().Has("zip"):
		h.zip(w, r, e)
	default:
		h.show(w, r, e)
	}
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
