package upkeep

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/node/volume"
	"holdfast/p2p"
)

// This file holds the rule of which events start work without waiting for the next round. A member
// moves nothing from a holder that it has not audited, and a new member has audited none.
//
// SPEC: A member audits a vault at once, and then plans its repair, when new rules come into force, and when
// a node of an admitted operator starts to drain or shows a new vote key. It does so at most eight times per vault between two rounds.

const (
	eventsEvery = 5 * time.Second
	mostEvents  = 8 // a holder can announce and cancel a drain without end
)

// events is what has happened since the last look. The zero value is ready for use.
type events struct {
	mu      sync.Mutex
	pending map[ident.CID]bool
	taken   map[ident.CID]int // since the last round

	last map[ident.PublicKey]announcement // by node; of the loop alone
}

// announcement is what a node says of itself, as far as a change of it is an event.
type announcement struct {
	draining bool            // wholly or in part
	vote     ident.PublicKey // a new one comes with a new, empty volume
}

func (e *events) add(vault ident.CID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.pending == nil {
		e.pending = map[ident.CID]bool{}
	}
	e.pending[vault] = true
}

// take returns the vaults in which something has happened, unless they have had their share.
func (e *events) take() []ident.CID {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.taken == nil {
		e.taken = map[ident.CID]int{}
	}
	vaults := slices.DeleteFunc(slices.Collect(maps.Keys(e.pending)), func(v ident.CID) bool { return e.taken[v] >= mostEvents })
	for _, v := range vaults {
		e.taken[v]++
	}
	e.pending = nil
	return vaults
}

// newRound gives every vault its full share again.
func (e *events) newRound() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.taken = nil
}

// changed returns the operators whose nodes have started to drain, or show a new vote key.
func (e *events) changed(nodes []p2p.Node) (operators []ident.PublicKey) {
	now := make(map[ident.PublicKey]announcement, len(nodes))
	for _, n := range nodes {
		if n.Seen.IsZero() {
			continue // a record may be an old one
		}
		c := n.Certificate
		is := announcement{n.State == p2p.Draining || n.Partial.OffersAny(), c.Vote}
		was, known := e.last[c.Node]
		if now[c.Node] = is; is.draining && !was.draining || known && is.vote != was.vote {
			operators = append(operators, c.Operator)
		}
	}
	e.last = now
	return operators
}

// Hurry has a vault audited within seconds, because its charter has changed.
func (a *Auditor) Hurry(vault ident.CID) { a.events.add(vault) }

// followAll is one tick of the work that does not wait for a round.
func (a *Auditor) followAll(ctx context.Context) error {
	if a.Doubt() != nil || a.Volume.Paused() != nil {
		return nil // the events wait
	}
	a.followRejoins()
	return errors.Join(a.followEvents(ctx), volume.IgnorePaused(a.followReturns(ctx)))
}

// followEvents audits the vaults in which something has happened.
func (a *Auditor) followEvents(ctx context.Context) error {
	own := p2p.Node{Certificate: a.Policy.Certificate(), Seen: time.Now()}
	own.State, _ = a.Policy.Announced()
	if a.Partial != nil {
		own.Partial = a.Partial()
	}
	if err := a.hurryVaultsOf(ctx, a.events.changed(append(a.Known(), own))); err != nil {
		return volume.IgnorePaused(err)
	}
	vaults := a.events.take()
	if len(vaults) == 0 {
		return nil
	}
	for _, vault := range vaults {
		a.OnEvent(vault)
	}
	return volume.IgnorePaused(a.networks.Each(ctx, vaults, func(ctx context.Context, vault ident.CID) error {
		err := a.audit(ctx, vault)
		a.Observe(ctx, a.Known()) // the board takes announcements only of the holders that it knows
		a.OnEvent(vault)
		return err
	}))
}

// hurryVaultsOf notes an event in each vault that admits one of some operators.
func (a *Auditor) hurryVaultsOf(ctx context.Context, operators []ident.PublicKey) error {
	if len(operators) == 0 {
		return nil
	}
	return a.Volume.Use(ctx, func(p *volume.Stores) error {
		for _, vault := range p.Member.All() {
			if charter, err := p.Member.Charter(vault); err == nil && slices.ContainsFunc(operators, charter.Admits) {
				a.Hurry(vault)
			}
		}
		return nil
	})
}
