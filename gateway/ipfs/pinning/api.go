package pinning

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strconv"
	"time"
	"unicode/utf8"

	"holdfast/bucket/table"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
)

const (
	maxBody    = 64 << 10
	maxName    = 255
	maxOrigins = 100 // the specification allows 20, but Kubo sends all its addresses
	maxMeta    = 1000
	bodyTime   = time.Minute
	pinning    = "pinning"
)

var errRequest = errors.New("invalid request")

// The documents of the API.
type (
	pin struct {
		CID     string            `json:"cid"`
		Name    string            `json:"name,omitempty"`
		Origins []string          `json:"origins,omitempty"`
		Meta    map[string]string `json:"meta,omitempty"`
	}
	pinStatus struct {
		RequestID string    `json:"requestid"`
		Status    string    `json:"status"`
		Created   time.Time `json:"created"`
		Pin       pin       `json:"pin"`
		Delegates []string  `json:"delegates"`
		Info      info      `json:"info"`
	}
	info struct {
		Details string `json:"status_details,omitempty"`
		Size    string `json:"dag_size,omitempty"`
	}
	results struct {
		Count   int         `json:"count"`
		Results []pinStatus `json:"results"`
	}
	failure struct {
		Error struct {
			Reason  string `json:"reason"`
			Details string `json:"details"`
		} `json:"error"`
	}
)

func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !authorized(r, s.config.Tokens()) {
		s.fail(w, r, errToken)
		return
	}
	s.mux.ServeHTTP(w, r)
}

func (s *Service) routes() *http.ServeMux {
	mux := http.NewServeMux()
	route := func(pattern string, serve func(http.ResponseWriter, *http.Request) error) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if err := serve(w, r); err != nil {
				s.fail(w, r, err)
			}
		})
	}
	route("GET /pins", s.list)
	route("POST /pins", s.add)
	route("GET /pins/{id}", s.get)
	route("POST /pins/{id}", s.add)
	route("DELETE /pins/{id}", s.remove)
	route("/", func(http.ResponseWriter, *http.Request) error {
		return fmt.Errorf("%w: the API has no such method or path", errRequest)
	})
	return mux
}

func (s *Service) fail(w http.ResponseWriter, r *http.Request, err error) {
	if errors.Is(err, ipfs.ErrNoPin) && s.config.Store.State().Unsure {
		err = table.ErrUnavailable
	}
	switch {
	case errors.Is(err, errToken):
		w.Header().Set("WWW-Authenticate", "Bearer")
		refuse(w, http.StatusUnauthorized, "UNAUTHORIZED", errToken.Error())
	case errors.Is(err, errRequest):
		refuse(w, http.StatusBadRequest, "BAD_REQUEST", err.Error())
	case errors.Is(err, ipfs.ErrNoPin):
		refuse(w, http.StatusNotFound, "NOT_FOUND", err.Error())
	case errors.Is(err, table.ErrFull):
		refuse(w, http.StatusConflict, "INSUFFICIENT_FUNDS", table.ErrFull.Error())
	case errors.Is(err, table.ErrReadOnly):
		refuse(w, http.StatusForbidden, "READ_ONLY", table.ErrReadOnly.Error())
	default:
		s.report(r.Context(), err)
		refuse(w, http.StatusServiceUnavailable, "UNAVAILABLE", "the vault cannot be used now; try again later")
	}
}

func refuse(w http.ResponseWriter, status int, reason, details string) {
	var f failure
	f.Error.Reason, f.Error.Details = reason, details
	answer(w, status, f)
}

func answer[T pinStatus | results | failure](w http.ResponseWriter, status int, document T) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(document) // fails only if the client has gone
}

// describe names no delegates: the service dials origins, and does not listen for them.
func (s *Service) describe(p ipfs.Pin) pinStatus {
	d := pinStatus{p.ID, s.status(p), p.Created, pin{p.Root.String(), p.Name, p.Origins, p.Meta}, []string{}, info{Details: p.Why}}
	if p.Status == ipfs.Pinned {
		d.Info.Size = strconv.FormatInt(p.Bytes, 10)
	}
	return d
}

func (s *Service) add(w http.ResponseWriter, r *http.Request) error {
	var p pin
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyTime)) // not every writer has deadlines
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBody)).Decode(&p); err != nil {
		return fmt.Errorf("%w: the body is not a pin of at most 64 KiB: %w", errRequest, err)
	}
	root, err := dag.Parse(p.CID)
	if err != nil {
		return fmt.Errorf("%w: %w", errRequest, err)
	}
	if utf8.RuneCountInString(p.Name) > maxName || len(p.Origins) > maxOrigins || len(p.Meta) > maxMeta {
		return fmt.Errorf("%w: a pin may have a name of %d characters, %d origins and %d entries of meta", errRequest, maxName, maxOrigins, maxMeta)
	}
	old := r.PathValue("id")
	queued, err := ipfs.Queue(r.Context(), s.storeFor(r), ipfs.Pin{Root: root, Name: p.Name, Origins: p.Origins, Meta: p.Meta, From: sender(r)}, old)
	if err != nil {
		return err
	}
	s.stop(old)
	s.wakeUp()
	answer(w, http.StatusAccepted, s.describe(queued))
	return nil
}

// sender returns the zero address for a request through a proxy, which must not borrow the proxy's scope.
func sender(r *http.Request) netip.Addr {
	for _, name := range []string{"Forwarded", "X-Forwarded-For", "X-Real-Ip", "Via"} {
		if len(r.Header.Values(name)) > 0 {
			return netip.Addr{}
		}
	}
	from, _ := netip.ParseAddrPort(r.RemoteAddr)
	return from.Addr()
}

func (s *Service) get(w http.ResponseWriter, r *http.Request) error {
	p, err := ipfs.GetPin(r.Context(), s.config.Store, r.PathValue("id"))
	if err == nil {
		answer(w, http.StatusOK, s.describe(p))
	}
	return err
}

func (s *Service) remove(w http.ResponseWriter, r *http.Request) error {
	err := ipfs.Unpin(r.Context(), s.storeFor(r), r.PathValue("id"))
	if err == nil {
		s.stop(r.PathValue("id"))
		s.wakeUp()
		w.WriteHeader(http.StatusAccepted)
	}
	return err
}

func (s *Service) list(w http.ResponseWriter, r *http.Request) error {
	f, err := parseFilter(r.URL.Query())
	if err != nil {
		return fmt.Errorf("%w: %w", errRequest, err)
	}
	pins, count, err := s.page(r.Context(), f)
	if err != nil {
		return err
	}
	if count == 0 && s.config.Store.State().Unsure {
		return table.ErrUnavailable
	}
	found := results{Count: count, Results: make([]pinStatus, len(pins))}
	for i, p := range pins {
		found.Results[i] = s.describe(p)
	}
	answer(w, http.StatusOK, found)
	return nil
}

// page returns the first pins that match, and how many do. It reads all pins only if the index cannot judge the filter.
func (s *Service) page(ctx context.Context, f filter) (pins []ipfs.Pin, count int, err error) {
	if selection, ok := f.indexed(); ok {
		return s.index.Page(ctx, selection, f.limit)
	}
	for p, err := range ipfs.Pins(ctx, s.config.Store) {
		if err != nil {
			return nil, 0, err
		}
		if f.matches(p) && f.status[s.status(p)] {
			if count++; count <= f.limit {
				pins = append(pins, p)
			}
		}
	}
	return pins, count, nil
}
