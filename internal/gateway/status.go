package gateway

import (
	"holdfast/internal/bucket/table"
	"holdfast/internal/bucket/tablestore"
)

// Status is how a gateway is doing. Before the store has opened, only State is set.
type Status struct {
	tablestore.Stats
	Open bool // the store has opened
	// Ready says that the gateway does what it was started for: it writes, or it was meant only to read.
	Ready bool
}

// Status returns the present state. It does not wait for the network.
func (g *Gateway) Status() Status {
	store := g.Store()
	if store == nil {
		return Status{Stats: tablestore.Stats{State: table.State{Stale: true, Why: *g.why.Load()}}}
	}
	s := Status{Stats: store.Stats(), Open: true}
	s.Ready = !g.stopping.Load() && (s.Writable || g.cfg.ReadOnly)
	return s
}
