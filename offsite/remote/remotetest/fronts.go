package remotetest

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Chain returns a front that passes requests through several, the first one outermost.
func Chain(all ...Front) Front {
	return func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if len(all) == 0 {
			next.ServeHTTP(w, r)
			return
		}
		all[0](w, r, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { Chain(all[1:]...)(w, r, next) }))
	}
}

// When applies a front to some requests. It calls is for one request at a time.
func When(is func(*http.Request) bool, f Front) Front {
	var mu sync.Mutex
	return func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		mu.Lock()
		applies := is(r)
		mu.Unlock()
		if applies {
			f(w, r, next)
		} else {
			next.ServeHTTP(w, r)
		}
	}
}

// Every matches each nth request.
func Every(n int) func(*http.Request) bool {
	count := 0
	return func(*http.Request) bool { count++; return count%n == 0 }
}

// Asks matches the requests whose query has one of some names.
func Asks(names ...string) func(*http.Request) bool {
	return func(r *http.Request) (has bool) {
		for _, name := range names {
			has = has || r.URL.Query().Has(name)
		}
		return has
	}
}

// IsDownload matches the reads of objects.
func IsDownload(r *http.Request) bool {
	return r.Method == http.MethodGet && KeyOf(r) != "" && !r.URL.Query().Has("retention")
}

// IsUpload matches the writes of objects.
func IsUpload(r *http.Request) bool {
	return r.Method == http.MethodPut && !r.URL.Query().Has("retention")
}

// Refusal answers with an error of S3.
func Refusal(status int, code, message string) Front {
	return func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { Refuse(w, status, code, message) }
}

// WithHeader adds a header to the answer.
func WithHeader(name, value string) Front {
	return func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		w.Header().Set(name, value)
		next.ServeHTTP(w, r)
	}
}

// Rewrite changes the answer.
func Rewrite(change func(h http.Header, body string) string) Front {
	return func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		answer := httptest.NewRecorder()
		next.ServeHTTP(answer, r)
		body := change(answer.Header(), answer.Body.String())
		maps.Copy(w.Header(), answer.Header())
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		w.WriteHeader(answer.Code)
		w.Write([]byte(body))
	}
}

// Replace changes texts in the answer, which are given as for strings.NewReplacer.
func Replace(pairs ...string) Front {
	return Rewrite(func(_ http.Header, body string) string { return strings.NewReplacer(pairs...).Replace(body) })
}

// LoseAnswer carries a request out, and then breaks the line.
func LoseAnswer(_ http.ResponseWriter, r *http.Request, next http.Handler) {
	next.ServeHTTP(httptest.NewRecorder(), r)
	panic(http.ErrAbortHandler)
}

// BreakOff breaks the line in the middle of the answer.
func BreakOff(w http.ResponseWriter, r *http.Request, next http.Handler) {
	answer := httptest.NewRecorder()
	next.ServeHTTP(answer, r)
	maps.Copy(w.Header(), answer.Header())
	w.WriteHeader(answer.Code)
	w.Write(answer.Body.Bytes()[:answer.Body.Len()/2])
	http.NewResponseController(w).Flush()
	panic(http.ErrAbortHandler)
}

// BadRange cuts a download where it reaches some bytes of its object, as a server does whose disk has rotted there.
func BadRange(from, to int64) Front {
	return func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		first, _, _ := strings.Cut(strings.TrimPrefix(r.Header.Get("Range"), "bytes="), "-")
		offset, _ := strconv.ParseInt(first, 10, 64) // 0 without a range
		answer := httptest.NewRecorder()
		next.ServeHTTP(answer, r)
		maps.Copy(w.Header(), answer.Header())
		w.WriteHeader(answer.Code)
		body := answer.Body.Bytes()
		if offset >= to || offset+int64(len(body)) <= from {
			w.Write(body)
			return
		}
		w.Write(body[:max(0, from-offset)])
		http.NewResponseController(w).Flush()
		panic(http.ErrAbortHandler)
	}
}

// WebPage answers as a proxy does whose server is away.
func WebPage(status int) Front {
	return func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		w.Header().Set("Content-Type", "text/html")
		w.WriteHeader(status)
		w.Write([]byte("<html><body>We will be back soon.</body></html>"))
	}
}

// Beyond matches the requests beyond a number in each second of a clock.
func Beyond(perSecond int, c *Clock) func(*http.Request) bool {
	counts := map[time.Duration]int{}
	return func(*http.Request) bool {
		second := c.Elapsed().Truncate(time.Second)
		counts[second]++
		return counts[second] > perSecond
	}
}

// During matches the requests of a span of a clock, which begins once so many have passed.
func During(span time.Duration, passed int, c *Clock) func(*http.Request) bool {
	var end time.Duration
	return func(*http.Request) bool {
		if passed--; passed == -1 {
			end = c.Elapsed() + span
		}
		return c.Elapsed() < end
	}
}
