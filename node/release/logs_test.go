//go:build slow

package release

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/nodetest"
	"holdfast/store"
	"holdfast/store/logs"
	"holdfast/store/storetest"
)

// thief has a gateway's device key. Members place every certified shard with another node, as his entries may
// say, and later know no segment any more, as when his entries were replaced.
type thief struct {
	*away
	t        *testing.T
	random   *rand.Rand
	gateway  nodetest.Gateway
	epoch    uint64
	names    []logs.Name
	written  map[logs.Name][]byte
	segments []storetest.Segment
	covers   map[ident.CID][]logs.Name // the logs that each segment began with when it was certified
	stubs    int
}

// No act of a device removes log bytes from a holder, except through the release of an entry that was certified
// after they were written.
func TestNoDeviceRemovesLogBytes(t *testing.T) {
	t.Parallel()
	stubs := 0
	for seed := range uint64(3) {
		h := &thief{away: newAway(t), t: t, random: rand.New(rand.NewPCG(seed, 40)), epoch: 1, written: map[logs.Name][]byte{}, covers: map[ident.CID][]logs.Name{}}
		h.gateway = h.Gateway("device", ledger.Full)
		h.begin()
		acts := []func(){h.begin, h.append, h.append, h.close, h.close, h.close, h.certify, h.certify, h.fence, h.move, h.expire, h.release}
		for step := range 120 {
			acts[h.random.IntN(len(acts))]()
			h.check(fmt.Sprintf("seed %d, step %d", seed, step))
		}
		stubs += h.stubs
	}
	if stubs == 0 {
		t.Error("no log was ever covered")
	}
}

func (h *thief) check(when string) {
	for n, want := range h.written {
		if got, err := h.gateway.Read(h.t.Context(), n, 0, int64(len(want))); err != nil || !bytes.Equal(got, want) {
			h.t.Fatalf("%s: log %v has %q, %v; want %q", when, n, got, err, want)
		}
	}
}

// some returns a few bytes of so few values that logs and suffixes often agree.
func (h *thief) some() (p []byte) {
	for range 1 + h.random.IntN(3) {
		p = append(p, "ab"[h.random.IntN(2)])
	}
	return p
}

func (h *thief) recent() logs.Name {
	return h.names[len(h.names)-1-h.random.IntN(min(3, len(h.names)))]
}

func (h *thief) begin() {
	n, p := logs.Name{Lane: h.gateway.Lane, Epoch: h.epoch, Number: uint64(len(h.names) + 1)}, h.some()
	must(h.t, h.gateway.Append(h.t.Context(), n, 0, p))
	h.names, h.written[n] = append(h.names, n), p
}

func (h *thief) append() {
	n, p := h.recent(), h.some()
	have, kept := h.written[n]
	at := len(have) + 1 - h.random.IntN(min(3, len(have)+2))
	if kept && h.gateway.Append(h.t.Context(), n, int64(at), p) == nil && at+len(p) > len(have) {
		h.written[n] = slices.Concat(have, p[len(have)-at:])
	}
}

func (h *thief) fence() {
	must(h.t, h.gateway.Fence(h.t.Context(), h.gateway.Lane, h.epoch, ident.Signed{}))
	h.epoch++
}

// close offers all or a part of one log's bytes, for that log or another, with or without a put.
func (h *thief) close() {
	n := h.recent()
	have := h.written[n]
	c, g := nodetest.Closing(h.t, have[:len(have)-h.random.IntN(min(2, len(have)+1))], string(h.some()))
	if h.random.IntN(3) == 0 {
		must(h.t, h.gateway.Put(h.t.Context(), c.Nonce, 0, g.Descriptor, g.Rows[0]))
		n = h.recent()
	}
	if h.gateway.Close(h.t.Context(), n, c) == nil {
		h.segments = append(h.segments, g)
	}
}

func (h *thief) certify() {
	if len(h.segments) == 0 {
		return
	}
	g := h.segments[len(h.segments)-1-h.random.IntN(min(3, len(h.segments)))]
	for n, have := range h.written {
		if bytes.HasPrefix(g.Rows[0], have) {
			h.covers[g.CID] = append(h.covers[g.CID], n)
		}
	}
	h.CoverLogs(g.CID)
	if h.Stores().Logs.HasStub(g.Key(h.Vault.ID(), 0)) {
		h.stubs++
	}
}

func (h *thief) keys() (keys []store.Key) {
	for _, g := range h.segments {
		if k := g.Key(h.Vault.ID(), 0); h.Has(k) && !slices.Contains(keys, k) {
			keys = append(keys, k)
		}
	}
	return keys
}

func (h *thief) move() {
	if keys := h.keys(); len(keys) > 0 {
		h.Clock.Advance(48 * time.Hour)
		must(h.t, h.follow(h.t.Context(), h.Vault.ID(), keys))
	}
}

// expire also replaces the book, which then takes every shard for a provisional one.
func (h *thief) expire() {
	for _, k := range h.keys() {
		must(h.t, h.Stores().Book.Forget(k))
	}
	must(h.t, h.Bench.Volume.Tidy(h.t.Context()))
	must(h.t, h.Bench.Volume.Reconcile(h.t.Context()))
	h.Clock.Advance(book.Hold + time.Hour)
	must(h.t, newSweeper(h.Bench, &nodetest.FakeWitnesses{Vault: h.Vault, Says: h.Say(unknown, unknown, unknown, unknown)}).Sweep(h.t.Context()))
	must(h.t, h.Bench.Volume.Tidy(h.t.Context()))
}

func (h *thief) release() {
	keys := slices.DeleteFunc(h.keys(), func(k store.Key) bool { return h.covers[k.Segment] == nil })
	if len(keys) == 0 {
		return
	}
	k := keys[h.random.IntN(len(keys))]
	h.Erase(k)
	must(h.t, h.Bench.Volume.Tidy(h.t.Context()))
	for _, n := range h.covers[k.Segment] {
		if _, err := h.gateway.Read(h.t.Context(), n, 0, 1); err != nil {
			delete(h.written, n)
		}
	}
}
