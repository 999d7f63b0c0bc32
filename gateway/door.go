package gateway

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"path/filepath"
	"sync/atomic"

	"holdfast/bucket/table"
	"holdfast/gateway/s3"
	"holdfast/gateway/spool"
)

// Door is one protocol that clients speak, on one listener.
type Door struct {
	Name     string // such as s3
	URL      string // that clients use
	Listener net.Listener
	TLS      *tls.Config // nil for plain HTTP
	// Open returns the handler over a store, and what runs beside it until the gateway stops, or nil. It is first
	// called with a store that refuses everything with table.ErrUnavailable, whose work is not run.
	Open func(table.Store) (h http.Handler, work func(context.Context))
}

// entrance is a door that is being served.
type entrance struct {
	Door
	*server
	handler atomic.Pointer[http.Handler]
}

func (g *Gateway) serveDoor(d Door) *entrance {
	e := &entrance{Door: d}
	e.admit(absent{g})
	l := d.Listener
	if d.TLS != nil {
		l = tls.NewListener(l, d.TLS)
	}
	e.server = g.serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !g.turnAway(w, r) {
			(*e.handler.Load()).ServeHTTP(w, r)
		}
	}))
	return e
}

// admit sends later requests to a store.
func (e *entrance) admit(s table.Store) (work func(context.Context)) {
	h, work := e.Open(s)
	e.handler.Store(&h)
	return work
}

// spoolDir returns the folder for the files of slow transfers. A transfer that cannot use it reports that.
func (g *Gateway) spoolDir() string {
	dir := filepath.Join(g.cfg.Home.CacheDir(g.cfg.vault), "spool")
	spool.Sweep(dir)
	return dir
}

type server struct {
	http   *http.Server
	cancel context.CancelFunc // ends its requests
}

func (g *Gateway) serve(l net.Listener, h http.Handler) *server {
	ctx, cancel := context.WithCancel(context.Background())
	s := &server{cancel: cancel, http: s3.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !g.requests.TryRLock() {
			panic(http.ErrAbortHandler) // the gateway has closed its connection
		}
		defer g.requests.RUnlock()
		h.ServeHTTP(w, r)
	}))}
	s.http.BaseContext = func(net.Listener) context.Context { return ctx }
	s.http.ErrorLog = log.New(serverLog{&throttle{warn: g.cfg.Options.Warn}}, "", 0)
	g.servers.Go(func() {
		if err := s.http.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			g.fail(fmt.Errorf("serve %s: %w", l.Addr(), err))
		}
	})
	return s
}

// close lets requests go on until ctx ends, and then breaks them off.
func (s *server) close(ctx context.Context) {
	_ = s.http.Shutdown(ctx) // what has not ended is closed below
	_ = s.http.Close()
	s.cancel()
}

// serverLog passes on what net/http has to say, such as a failed TLS handshake.
type serverLog struct{ *throttle }

func (l serverLog) Write(p []byte) (int, error) {
	l.tell(string(p))
	return len(p), nil
}

// absent stands for the store until it has opened.
type absent struct{ g *Gateway }

func (absent) View(context.Context, func(table.View) error) error { return table.ErrUnavailable }

func (absent) Read(context.Context, []table.Chunk, func(int, []byte) error) error {
	return table.ErrUnavailable
}

func (absent) Update(context.Context, func(table.Tx) error) error { return table.ErrUnavailable }

func (a absent) NewUpload() table.Upload { return a }

func (absent) Add(context.Context, []byte) error { return table.ErrUnavailable }

func (absent) Close() {}

func (a absent) State() table.State { return a.g.Status().State }
