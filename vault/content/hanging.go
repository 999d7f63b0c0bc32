package content

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/replica/history"
)

// This file holds the rule of when a holder hangs.
//
// SPEC: A reader names a holder as hanging if it has asked it for bytes, and nothing at all has come from it for
// three seconds.
// One that is only slow is not named. The work goes on at the pace of the others.

// hangsAfter is how long a holder may be silent that was asked for something, on a usual line.
const hangsAfter = 3 * time.Second

// hanging is since when holders that were asked have not answered. It is safe for concurrent
// use.
type hanging struct {
	mu    sync.Mutex
	asked map[ident.PublicKey]*asking
	name  func(node ident.PublicKey) string // of the operator; nil before anything is read
}

// asking is the requests to one holder.
type asking struct {
	since time.Time // of the first since its last answer; zero if there is none
	open  int
	begun time.Time // of the oldest that may still be open
	ended time.Time // when the last one was given up
}

// lastBytes is how long before a request is given up a holder must have sent something to count as sending.
const lastBytes = 500 * time.Millisecond

// wasLetGo reports whether a holder is silent only because its requests were given up while it was sending.
func (a *asking) wasLetGo(silent, limit time.Duration) bool {
	isAwaited := a.open > 0 && time.Since(a.begun) >= limit
	return !isAwaited && silent <= min(time.Since(a.since), time.Since(a.ended)+lastBytes)
}

// over takes how the holders of a charter are called.
func (h *hanging) over(c ledger.Charter, known *history.Holders) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.name = func(node ident.PublicKey) string {
		if m, is := c.MemberByNode(node); is {
			return m.Name
		}
		holder, _ := known.Get(node)
		return cmp.Or(holder.Name, node.Short())
	}
}

func (h *hanging) ask(node ident.PublicKey) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.asked == nil {
		h.asked = map[ident.PublicKey]*asking{}
	}
	a := cmp.Or(h.asked[node], &asking{})
	h.asked[node] = a
	if a.open == 0 {
		a.begun = time.Now()
	}
	a.open++
	if a.since.IsZero() {
		a.since = time.Now()
	}
}

// answered takes in how a request has ended. One that was given up says nothing.
func (h *hanging) answered(node ident.PublicKey, err error) {
	var refusal *rpc.Refusal
	h.mu.Lock()
	defer h.mu.Unlock()
	a := h.asked[node]
	a.open, a.ended = a.open-1, time.Now()
	if err == nil || errors.As(err, &refusal) || errors.Is(err, shardrpc.ErrLied) {
		a.since = time.Time{}
	}
}

// names returns how those are called that were asked so long ago, and of which nothing has
// come for as long.
func (h *hanging) names(silent func(node ident.PublicKey) time.Duration, limit time.Duration) (all []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for node, a := range h.asked {
		if a.since.IsZero() || time.Since(a.since) < limit {
			continue
		}
		if quiet := silent(node); quiet < limit || a.wasLetGo(quiet, limit) {
			continue
		}
		if name := h.name(node); !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return all
}

// watchedHolder is a holder whose answers are waited for.
type watchedHolder struct {
	shardrpc.Holder
	node    ident.PublicKey
	hanging *hanging
}

// Get implements shardrpc.Holder.
func (w watchedHolder) Get(ctx context.Context, ref shardrpc.Ref, want ident.CID, size int64, dst []byte) ([]byte, error) {
	w.hanging.ask(w.node)
	p, err := w.Holder.Get(ctx, ref, want, size, dst)
	w.hanging.answered(w.node, err)
	return p, err
}

// Range implements shardrpc.Holder.
func (w watchedHolder) Range(ctx context.Context, ref shardrpc.Ref, want ident.CID, size, off, n int64, dst []byte) ([]byte, error) {
	w.hanging.ask(w.node)
	p, err := w.Holder.Range(ctx, ref, want, size, off, n, dst)
	w.hanging.answered(w.node, err)
	return p, err
}

// Hanging returns the names of the operators whose nodes were asked for bytes and send
// nothing, sorted. It may be called at any time.
func (fet *Fetcher) Hanging() []string {
	if fet.Copy != nil {
		return nil
	}
	if fet.Line.Away() > 0 || fet.Line.Silent() >= hangsAfter {
		return nil // it is this machine's line
	}
	return fet.hanging.names(fet.Host.SilentFor, hangsAfter+fet.Host.Stretch())
}
