package web

import (
	"crypto/subtle"
	"net/http"
	"strings"

	"holdfast/internal/webpage"
)

// longForm limits the body of an action.
const longForm = 64 << 10

// guard admits only requests that name this machine and know the secret, and only actions that come from these
// pages. The secret is in the path: a cookie would also be sent to other users' ports on this machine.
func (s *Server) guard(next http.Handler) http.Handler {
	origins := http.NewCrossOriginProtection()
	return webpage.Strict(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Referrer-Policy", "same-origin") // with no-referrer, the origin of a form is "null"
		secret, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		switch {
		case !webpage.IsLoopback(r.Host):
			http.Error(w, "this server answers only to localhost and loopback addresses", http.StatusForbidden)
		case subtle.ConstantTimeCompare([]byte(secret), []byte(s.secret)) != 1:
			http.Error(w, "open the whole address that holdfast ui has printed; it changes with every start", http.StatusNotFound)
		case origins.Check(r) != nil:
			http.Error(w, "this action did not come from these pages", http.StatusForbidden)
		default:
			r.Body = http.MaxBytesReader(w, r.Body, longForm)
			next.ServeHTTP(w, r)
		}
	}))
}
