package trustless

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"holdfast/bucket/table"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/gateway/spool"
)

const (
	directTurns  = 16          // requests that read ahead, and keep their blocks while the client takes them
	spooledTurns = 16          // other requests that read a block at this moment
	patience     = time.Minute // for a client to take one block
)

// Handler serves the published roots of a table below /ipfs/.
type Handler struct {
	// SpoolDir is the folder for the encrypted files of spooled answers. Empty is the system's temporary folder.
	SpoolDir string

	table           table.Reader
	source          dag.Source
	state           func() table.State
	report          func(error)
	direct, spooled *semaphore.Weighted
}

// NewHandler returns a gateway. Report gets the table's failures, concurrently; it may be nil.
func NewHandler(r table.Store, report func(error)) *Handler {
	return &Handler{"", r, ipfs.Public(r), r.State, report, semaphore.NewWeighted(directTurns), semaphore.NewWeighted(spooledTurns)}
}

// LimitTo makes a handler of an earlier table serve only the roots that the present one has published too. It comes before the first request.
func (h *Handler) LimitTo(present table.Reader) { h.source = ipfs.StillPublic(h.table, present) }

func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Access-Control-Allow-Origin", "*")
	w.Header().Set("Access-Control-Expose-Headers", "*")
	w.Header().Set("Vary", "Accept")
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "this gateway only reads", http.StatusMethodNotAllowed)
		return
	}
	q, err := parse(r)
	if errors.Is(err, errFormat) {
		http.Error(w, err.Error(), http.StatusNotAcceptable)
		return
	} else if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	defer func() { _ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) }()
	if h.direct.TryAcquire(1) || !spool.HasRoom(h.SpoolDir, true) && h.direct.Acquire(r.Context(), 1) == nil {
		defer h.direct.Release(1)
		h.serve(patient{w}, r, q, h.source)
		return
	}
	s := &spooled{ResponseWriter: patient{w}, handler: h, spool: spool.Spool{Dir: h.SpoolDir}}
	defer s.spool.Close()
	defer s.endTurn()
	h.serve(s, r, q, s)
	if s.flush() != nil {
		panic(http.ErrAbortHandler)
	}
}

func (h *Handler) serve(w http.ResponseWriter, r *http.Request, q request, source dag.Source) {
	target, err := dag.Resolve(r.Context(), source, q.root, q.path)
	if err != nil {
		status, text := h.judge(r, err)
		http.Error(w, text, status)
		return
	}
	describe(w.Header(), r, q, target)
	switch match := r.Header.Get("If-None-Match"); {
	case q.format == "raw":
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(target.Block.Data))
	case match == "*" || strings.Contains(match, w.Header().Get("Etag")):
		w.WriteHeader(http.StatusNotModified)
	case r.Method == http.MethodGet:
		walker := dag.Walker{Source: source}
		if !q.dups {
			walker.Seen = dag.Set{}
		}
		err := dag.WriteCAR(w, target.Block.CID, func(put func(dag.Block) error) error {
			return walker.Select(r.Context(), target, q.scope, q.bytes, func(b dag.Block) error {
				if dag.Inline(b.CID) {
					return nil
				}
				return put(b)
			})
		})
		if err != nil {
			h.judge(r, err)
			panic(http.ErrAbortHandler) // a client must not take a part for the whole
		}
	}
}

// judge returns the answer to an error, and reports one that is not the client's.
func (h *Handler) judge(r *http.Request, err error) (status int, text string) {
	var missing *dag.MissingError
	switch {
	case errors.As(err, &missing) && h.state().Unsure: // a write that it has not seen may have published the block
	case errors.As(err, &missing), errors.Is(err, dag.ErrNoPath):
		return http.StatusNotFound, "not found"
	case errors.Is(err, dag.ErrInvalid), errors.Is(err, dag.ErrUnsupported), errors.Is(err, dag.ErrLimit):
		return http.StatusBadRequest, err.Error()
	case h.report != nil && r.Context().Err() == nil:
		h.report(err)
	}
	if errors.Is(err, table.ErrLost) {
		return http.StatusInternalServerError, table.ErrLost.Error()
	}
	return http.StatusServiceUnavailable, "the blocks cannot be read now"
}

func describe(h http.Header, r *http.Request, q request, t dag.Target) {
	kind, name, tag := rawType, t.Block.CID.String()+".bin", t.Block.CID.String()+".raw"
	if q.format == "car" {
		kind, name = carType+"; version=1; order=dfs; dups=n", q.root.String()+".car"
		if q.dups {
			kind = carType + "; version=1; order=dfs; dups=y"
		}
		sum := sha256.Sum256(fmt.Appendf(nil, "%q %s %v %t", q.path, q.scope, q.bytes, q.dups))
		tag = fmt.Sprintf("%s.%x", name, sum[:8])
		h.Set("Accept-Ranges", "none")
	}
	query := r.URL.Query()
	if given := query.Get("filename"); given != "" {
		name = given
	}
	if !query.Has("format") {
		query.Set("format", q.format)
		if q.dups {
			query.Set("car-dups", "y")
		}
		h.Set("Content-Location", r.URL.EscapedPath()+"?"+query.Encode())
	}
	roots := make([]string, len(t.Roots))
	for i, c := range t.Roots {
		roots[i] = c.String()
	}
	h.Set("Content-Type", kind)
	h.Set("Content-Disposition", attachment(name))
	h.Set("Etag", `"`+tag+`"`)
	h.Set("Cache-Control", "public, max-age=29030400, immutable")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Ipfs-Uri", q.uri(strings.HasSuffix(r.URL.Path, "/")))
	h.Set("X-Ipfs-Path", r.URL.EscapedPath())
	h.Set("X-Ipfs-Roots", strings.Join(roots, ","))
}

// attachment always quotes the name, as the gateway's specification does. A name that is not plain ASCII
// is also given in the encoding of RFC 8187.
func attachment(name string) string {
	plain := strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' || r == '"' || r == '\\' {
			return '_'
		}
		return r
	}, name)
	value := `attachment; filename="` + plain + `"`
	if plain != name {
		value += "; filename*=UTF-8''" + escape(name)
	}
	return value
}

// escape encodes every byte but the unreserved characters of RFC 3986.
func escape(name string) string { return strings.ReplaceAll(url.QueryEscape(name), "+", "%20") }

// patient gives up on a client that has stopped reading.
type patient struct{ http.ResponseWriter }

func (p patient) Write(data []byte) (int, error) {
	_ = http.NewResponseController(p.ResponseWriter).SetWriteDeadline(time.Now().Add(patience)) // not every writer has deadlines
	return p.ResponseWriter.Write(data)
}
