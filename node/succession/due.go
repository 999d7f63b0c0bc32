package succession

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/followrpc"
)

// This file holds what people are told: for each vault, the steps that are due and what holds them back.

// nearestFirst orders the obstacles by how near they leave a step to being made. Of several steps that would serve
// one purpose, such as a replacement by either of two candidates, people are told of the nearest.
var nearestFirst = []ledger.ObstacleKind{
	"", ledger.AwaitsRequest, ledger.AwaitsTrash, ledger.AwaitsAbsence, ledger.AwaitsOperators, ledger.AwaitsQuorum, ledger.AwaitsMember,
	ledger.AwaitsSecond, ledger.AwaitsLimit, ledger.AwaitsZone, ledger.AwaitsCandidate, ledger.AwaitsNewcomer,
}

// stepName identifies a step with at most one server.
type stepName struct {
	kind         ledger.StepKind
	operator, in ident.PublicKey
}

func nameOf(step ledger.Step) stepName {
	name := stepName{kind: step.Kind, operator: cmp.Or(step.Out, step.In), in: step.In}
	if len(step.Servers) == 1 {
		name.operator = step.Servers[0].Operator
	}
	return name
}

// purpose returns a name that is equal for the steps of which one is enough.
func (n stepName) purpose() stepName {
	switch n.kind {
	case ledger.StepSeat:
		return stepName{kind: n.kind}
	case ledger.StepDrop:
		return stepName{kind: ledger.StepReplace, operator: n.operator}
	default:
		return stepName{kind: n.kind, operator: n.operator}
	}
}

// dueBook holds the due steps of all vaults. It is not saved: a restart works them out again.
type dueBook struct {
	mu     sync.Mutex
	vaults map[ident.CID]dueInVault
}

// dueInVault is what this member knows under one charter.
type dueInVault struct {
	charter ident.CID
	planned []planned
	failed  map[stepName]*ledger.Obstacle // in this member's last turn
}

// note replaces the plan of a vault. What has failed under an earlier charter is forgotten.
func (b *dueBook) note(ch ledger.Charter, steps []planned) {
	b.mu.Lock()
	defer b.mu.Unlock()
	was := b.vaults[ch.ID()]
	now := dueInVault{charter: ch.CID(), planned: steps}
	if was.charter == now.charter {
		now.failed = was.failed
	}
	b.vaults[ch.ID()] = now
}

// noteFailures replaces what has failed in a vault.
func (b *dueBook) noteFailures(ch ledger.Charter, failed map[stepName]*ledger.Obstacle) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if v := b.vaults[ch.ID()]; v.charter == ch.CID() {
		v.failed = failed
		b.vaults[ch.ID()] = v
	}
}

// forget drops a vault in which this node has no vote.
func (b *dueBook) forget(vault ident.CID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.vaults, vault)
}

// steps returns one step for each purpose, in the order of the plan.
func (v dueInVault) steps() (due []followrpc.DueStep) {
	var purposes []stepName
	for _, p := range v.planned {
		name := nameOf(p.Step)
		step := followrpc.DueStep{Kind: name.kind, Operator: name.operator, Vaults: 1}
		if o := cmp.Or(p.obstacle, v.failed[name]); o != nil {
			step.Obstacle = o.Kind
			step.By = o.By
			if !o.Until.IsZero() {
				step.Until = ledger.Millis(o.Until)
			}
		}
		switch i := slices.Index(purposes, name.purpose()); {
		case i < 0:
			purposes = append(purposes, name.purpose())
			due = append(due, step)
		case slices.Index(nearestFirst, step.Obstacle) < slices.Index(nearestFirst, due[i].Obstacle):
			due[i] = step
		}
	}
	return due
}

// Due implements followrpc.Backend. It is as old as this member's last sample or turn, and asks no store.
func (m *Manager) Due(vault ident.CID) []followrpc.DueStep {
	m.due.mu.Lock()
	defer m.due.mu.Unlock()
	var due []followrpc.DueStep
	if vault.IsZero() {
		due = inAllVaults(m.due.vaults)
	} else {
		due = m.due.vaults[vault].steps()
	}
	return due[:min(len(due), followrpc.MaxDue)]
}

// inAllVaults joins the steps that differ only in their times, and keeps the latest. Those of the most vaults come first.
func inAllVaults(vaults map[ident.CID]dueInVault) (all []followrpc.DueStep) {
	places := map[followrpc.DueStep]int{}
	for _, vault := range slices.SortedFunc(maps.Keys(vaults), ident.CID.Compare) {
		for _, step := range vaults[vault].steps() {
			timeless := step
			timeless.Until = 0
			i, known := places[timeless]
			if !known {
				places[timeless] = len(all)
				all = append(all, step)
				continue
			}
			all[i].Vaults++
			all[i].Until = max(all[i].Until, step.Until)
		}
	}
	slices.SortStableFunc(all, func(a, b followrpc.DueStep) int { return cmp.Compare(b.Vaults, a.Vaults) })
	return all
}

// DueNow is Due for one vault, after planning anew. It asks no other node.
func (m *Manager) DueNow(ctx context.Context, vault ident.CID) ([]followrpc.DueStep, error) {
	chain, err := m.chain(ctx, vault)
	if err != nil || !m.votesIn(chain.Current()) {
		return nil, err
	}
	if _, err := m.todo(ctx, chain); err != nil {
		return nil, err
	}
	return m.Due(vault), nil
}
