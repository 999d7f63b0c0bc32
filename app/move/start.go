package move

import (
	"context"

	"holdfast/app/setup"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
)

// Need says whether set-up has to move a machine's vault before it can back up.
type Need int

// The needs.
const (
	NotInQuestion Need = iota + 1 // the machine may add to its vault, and no move is asked for
	NotStopped                    // the vault has its quorum, or cannot be reached at all, which set-up reports
	MustJoinFirst                 // it has stopped, and this machine cannot make a vault yet
	IfOwnerAgrees                 // it has stopped, and only the owner knows whether its nodes are gone
	Needed                        // the owner has asked for the move, or has begun it
)

// NeedOfSetup goes on with a move that the owner has begun, and otherwise offers one if a recovered vault has no quorum.
// IsAsked says that the owner has asked for one. The stoppage is only known if the vault had to be opened.
//
// SPEC: Nodes may be merely off, so `setup` never starts a move unasked.
func (m *Move) NeedOfSetup(ctx context.Context, isAsked bool, o local.Options) (Need, Stoppage) {
	p, _ := m.Home.Load(m.Name) // the switch may have been cut off between two names
	g, err := ledger.ReadGrant(p.Grant)
	isReader := err == nil && !g.Rights.CanAppend()
	_, isBegun := oldvault.Unfinished(m.Home, m.Old)
	switch {
	case m.Stage == Switching:
		return Needed, Stoppage{}
	case !isReader && !isAsked:
		return NotInQuestion, Stoppage{}
	case isBegun:
		return Needed, Stoppage{}
	}
	st, stopped := m.findStoppage(ctx, o)
	switch {
	case !stopped:
		return NotStopped, st
	case st.MustJoin:
		return MustJoinFirst, st
	case isAsked:
		return Needed, st
	}
	return IfOwnerAgrees, st
}

func (m *Move) findStoppage(ctx context.Context, o local.Options) (_ Stoppage, stopped bool) {
	v, err := vault.Open(ctx, m.Home, m.Name, o)
	if err != nil {
		return Stoppage{}, false
	}
	defer v.Close()
	if _, err := v.Replica.Sync(ctx); err != nil {
		return Stoppage{}, false
	}
	return StoppageOf(ctx, v)
}

// LeavesFew reports whether a new vault with the operators that still vote would have less protection than usual.
func (st Stoppage) LeavesFew() bool { return st.Able < setup.EnoughOperators }
