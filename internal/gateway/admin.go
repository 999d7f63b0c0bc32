package gateway

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"holdfast/internal/webpage"
)

// admin is the listener for this machine's own tools, on loopback only.
type admin struct {
	listener net.Listener
	token    string  // that a task has to show
	server   *server // nil until the gateway starts
}

func listenAdmin(ctx context.Context, address string) (*admin, error) {
	l, err := webpage.Listen(ctx, cmp.Or(address, "127.0.0.1:0"))
	if errors.Is(err, webpage.ErrAddress) {
		return nil, fmt.Errorf("open admin listener: %w", err)
	} else if err != nil {
		return nil, fmt.Errorf("open admin listener: %w: %w", ErrListen, err)
	}
	return &admin{listener: l, token: rand.Text()}, nil
}

func (g *Gateway) serveAdmin() {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { answerHealth(w, !g.stopping.Load(), "") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		s := g.Status()
		answerHealth(w, s.Ready, s.Why)
	})
	mux.Handle("GET /metrics", promhttp.HandlerFor(g.meters.registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4, Timeout: 10 * time.Second}))
	mux.HandleFunc("POST "+taskPath+"{name}", g.serveTask)
	g.admin.server = g.serve(g.admin.listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !webpage.IsLoopback(r.Host) { // a site whose name was pointed at this machine
			http.Error(w, "only connections from this machine are allowed", http.StatusForbidden)
			return
		}
		mux.ServeHTTP(w, r)
	}))
}

func (a *admin) close(ctx context.Context) {
	if a.server != nil {
		a.server.close(ctx)
	}
	_ = a.listener.Close() // the server has usually done it
}

func answerHealth(w http.ResponseWriter, good bool, why string) {
	w.Header().Set("Cache-Control", "no-store")
	if good {
		http.Error(w, "ok", http.StatusOK)
		return
	}
	http.Error(w, cmp.Or(why, "not ready"), http.StatusServiceUnavailable)
}
