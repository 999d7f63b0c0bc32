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

// admin is a listener for health and metrics. Only the one on loopback has the control channel.
type admin struct {
	listener net.Listener
	token    string  // that a task has to show
	server   *server // nil until the gateway starts
}

// ErrMonitor says that Config.Monitor cannot be used.
var ErrMonitor = errors.New("the address for health and metrics cannot be used")

// listenAdmin opens the admin listener, and the monitor's if that has an address.
func (g *Gateway) listenAdmin(ctx context.Context) error {
	l, err := webpage.Listen(ctx, cmp.Or(g.cfg.Admin, "127.0.0.1:0"))
	if errors.Is(err, webpage.ErrAddress) {
		return fmt.Errorf("open admin listener: %w", err)
	} else if err != nil {
		return fmt.Errorf("open admin listener: %w: %w", ErrListen, err)
	}
	g.admin = &admin{listener: l, token: rand.Text()}
	if g.cfg.Monitor == "" {
		return nil
	}
	monitor, err := Listen(ctx, Address{Listen: g.cfg.Monitor, AllowPlain: true}, nil)
	if err != nil {
		g.admin.close(ctx)
		if ofSystem, ok := errors.AsType[*net.OpError](err); ok {
			err = ofSystem
		}
		return fmt.Errorf("%w: %s", ErrMonitor, err.Error()) // the steps for a door's address do not apply
	}
	g.monitor = &admin{listener: monitor.Listener}
	return nil
}

// health returns the routes that change nothing. The reason for not being ready can name operators and devices.
func (g *Gateway) health(withReason bool) *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { answerHealth(w, !g.stopping.Load(), "") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		s := g.Status()
		if !withReason {
			s.Why = ""
		}
		if s.Standby {
			w.Header().Set(standbyHeader, "true")
		}
		answerHealth(w, s.Ready, s.Why)
	})
	mux.Handle("GET /metrics", promhttp.HandlerFor(g.meters.registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4, Timeout: 10 * time.Second}))
	return mux
}

func (g *Gateway) serveAdmin() {
	if g.monitor != nil {
		g.monitor.server = g.serve(g.monitor.listener, g.health(false))
	}
	mux := g.health(true)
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
