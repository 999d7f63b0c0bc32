package gateway

import (
	"errors"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/concern"
)

// Status is how a gateway is doing. Before the store has opened, only State and Concerns are set.
type Status struct {
	tablestore.Stats
	Open bool // the store has opened
	// Ready says that the gateway does what it was started for: it writes, or it was meant only to read.
	// A full gateway is ready, so that a load balancer still sends it reads and deletions.
	Ready bool

	Concerns []concern.Concern // the most severe first
	// LogAges has the time since the last record of each database's log. It lacks those whose silence is accepted.
	LogAges map[string]time.Duration
}

// Status returns the present state. It does not wait for the network.
func (g *Gateway) Status() Status {
	store := g.Store()
	if store == nil {
		return Status{Stats: tablestore.Stats{State: table.State{Stale: true, Unsure: true, Why: *g.why.Load()}}, Concerns: g.board.look(g.now()).Concerns}
	}
	s := Status{Stats: store.Stats(), Open: true, Concerns: g.board.look(g.now()).Concerns}
	s.Ready = !g.stopping.Load() && !store.Defers() && (s.Writable || s.Full && !s.Stale || g.cfg.ReadOnly && s.Loaded)
	if logs := g.logs.Load(); logs != nil {
		s.LogAges = map[string]time.Duration{}
		for database, written := range *logs {
			s.LogAges[database] = max(0, g.now().Sub(written))
		}
	}
	if lapse := g.lapse.Load(); lapse != nil && !errors.Is(s.Trouble, tablestore.ErrOtherWriter) {
		if s.Trouble, s.Standby = lapse, false; !s.Writable { // the nodes refuse the device, which the store takes for silence
			s.Why = lapse.Error()
		}
	}
	return s
}
