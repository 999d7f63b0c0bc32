package compact

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/segments"
)

// This file holds the rule of which snapshots a compaction may replace.

// Actions besides those of package carry.
const (
	Repack  carry.Action = "repack" // it needs a replacement
	movable carry.Action = ""       // it may get one
)

// Step is what a compaction does about one snapshot.
type Step struct {
	Snapshot catalog.Snapshot
	Action   carry.Action
	New      *catalog.Snapshot // its replacement, if it is carry.Replaced
	Request  ident.CID         // an open request that names it
	Why      error             // of carry.Holds and carry.Unknown

	refs ledger.Set
}

// Why a snapshot keeps its segments.
var (
	errVetoed     = errors.New("its deletion was vetoed or undone; holdfast forget with its ID asks again")
	errUnfinished = errors.New("an interrupted run continues from this checkpoint; finish that run, or forget the checkpoint")
	errOutdated   = errors.New("it has a newer version; finish holdfast rewrite, or forget one of the two")
	errNoReuse    = errors.New("its data is sealed to a former key or was not stored by this machine, and would all be stored again")
)

// listSteps returns all snapshots of the vault, newest first. Failed are those that could not be read.
func listSteps(ctx context.Context, s *vault.Session, failed map[ident.CID]error) ([]*Step, error) {
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{Objects: true})
	if err != nil {
		return nil, err
	}
	asked, vetoed, err := carry.Deletions(ctx, s)
	if err != nil {
		return nil, err
	}
	var steps []*Step
	for _, snap := range slices.Backward(catalog.InOrder(all)) {
		st := &Step{Snapshot: snap, Request: asked[snap.Link.CID], Why: errors.Join(snap.Closed, failed[snap.Link.CID])}
		if st.refs, err = segments.ReferenceSet(ctx, s.Replica, snap.Link, 0); err != nil {
			return nil, fmt.Errorf("list the segments of snapshot %.8s: %w", snap.ID(), err)
		}
		steps = append(steps, st)
	}
	classify(steps, vetoed, s.Replica.IsForeign)
	held := carry.StrictHolds(s)
	for _, st := range steps {
		if why := held[st.Snapshot.Link.CID]; why != nil && st.Action != carry.Unknown {
			st.hold(why)
		}
	}
	return steps, nil
}

// classify gives each step, newest first, its action.
func classify(steps []*Step, vetoed map[ident.CID]ident.CID, foreign func(ident.CID) bool) {
	type inLane struct {
		lane ident.PublicKey
		name string
	}
	newest, finished := map[inLane]*Step{}, map[inLane]bool{}
	for _, st := range steps {
		snap, e, origin := st.Snapshot, st.Snapshot.Link.Entry, st.Snapshot.Info.Carried
		original, source := inLane{e.Lane, snap.Original()}, inLane{e.Lane, string(e.Source[:])}
		newer, empty := newest[original], origin != nil && origin.Unfinished
		switch {
		case st.Why != nil:
			st.Action = carry.Unknown
		case vetoed[snap.Link.CID].Defined() && !st.Request.Defined():
			st.hold(errVetoed)
		case empty && origin.Why == snapshot.Compacted:
			st.Action = carry.Drop
		case newer != nil && newer.replaces(snap) && !foreign(newer.Snapshot.Link.CID):
			st.Action, st.New = carry.Replaced, &newer.Snapshot
		case st.Request.Defined():
			st.Action = carry.Asked
		case empty || origin == nil && snap.Info.Partial && !finished[source]:
			st.hold(errUnfinished)
		case newer != nil:
			st.hold(errOutdated)
		}
		if newer == nil && !empty {
			newest[original] = st
		}
		finished[source] = finished[source] || snap.Open && !snap.Info.Partial
	}
}

func (st *Step) hold(why error) { st.Action, st.Why = carry.Holds, why }

// replaces reports whether a snapshot stays, and has the same files as an earlier one of the same original.
func (st *Step) replaces(old catalog.Snapshot) bool {
	info := st.Snapshot.Info
	return st.Action != carry.Unknown && !st.Request.Defined() && info.Carried != nil && info.Carried.Why == snapshot.Compacted &&
		info.Root == old.Info.Root && info.Partial == old.Info.Partial
}

func (st *Step) lane() ident.PublicKey { return st.Snapshot.Link.Entry.Lane }

// with returns the steps that have one of the actions.
func with(steps []*Step, actions ...carry.Action) []*Step {
	return slices.DeleteFunc(slices.Clone(steps), func(st *Step) bool { return !slices.Contains(actions, st.Action) })
}
