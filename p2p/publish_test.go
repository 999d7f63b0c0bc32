package p2p

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	ds "github.com/ipfs/go-datastore"
)

func TestDroppedVaultsAreForgotten(t *testing.T) {
	m := newMemory()
	m.provide(rendezvous("vault"))
	m.hint("vault", []byte("hint"))
	if provided, hints := m.all(time.Now().Add(repeatFor / 2)); len(provided) != 1 || len(hints) != 1 {
		t.Errorf("too early, there are %d keys and %d hints", len(provided), len(hints))
	}
	m.all(time.Now().Add(2 * repeatFor))
	if len(m.provided)+len(m.hints) > 0 {
		t.Errorf("%d keys and %d hints are left", len(m.provided), len(m.hints))
	}
}

// A round over thousands of invented vaults can take longer than the node's record lasts. Here
// one hint stands for them, whose publication does not end.
func TestVaultsDelayNoNodeRecord(t *testing.T) {
	t.Parallel()
	h := build(t, withTiming(func(tm *timing) { tm.publish = 50 * time.Millisecond }))
	charter, vault := vaultOf(t, h)
	h.memory.hint(vaultKey(vault), encode(t, hintBy(t, h, charter, 1)))
	var stalled atomic.Bool
	owner := h.shelf.owner
	h.shelf.owner = func(key ds.Key) payer {
		if strings.HasSuffix(string(dhtKey(key)), string(vault.Bytes())) {
			stalled.Store(true)
			<-t.Context().Done()
		}
		return owner(key)
	}
	if err := h.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	start(t, withBootstrap(h.Addrs()...))
	until(t, "the hint's turn", stalled.Load)
	seq := func() int64 {
		h.memory.mu.Lock()
		defer h.memory.mu.Unlock()
		return h.memory.seq
	}
	before := seq()
	until(t, "a new record", func() bool { return seq() > before })
}
