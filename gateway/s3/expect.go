package s3

import (
	"net/http"
	"strings"
)

// continueEmpty sends 100 Continue for a request that expects it and has no body. For one with a body, net/http either
// sends it or closes the connection. If neither happens, botocore takes this answer's status for that of its next request.
func continueEmpty(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		expects := strings.Contains(strings.ToLower(r.Header.Get("Expect")), "100-continue")
		if expects && r.ContentLength == 0 && r.ProtoAtLeast(1, 1) {
			w.WriteHeader(http.StatusContinue)
		}
		next.ServeHTTP(w, r)
	})
}
