package vault

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/poll"
	"holdfast/vault/status"
)

// With the code 2/4, a check finds one shard corrupt, which its holder still lists. Then another holder
// fails. The check and the status each see three shards, and two are left.
func TestLossesAddUpAcrossACheck(t *testing.T) {
	corrupt, gone := ident.PublicKey{1}, ident.PublicKey{2}
	h := Health{
		Segments: 1, Shards: 4, Present: 3, Margin: 1, Operators: 1, all: true,
		failed: map[custody.Shard]bool{{}: true}, faults: map[ident.PublicKey]int{corrupt: 1}, served: map[ident.PublicKey]bool{gone: true},
	}
	st := status.Status{Withstands: 1, Holders: []status.HolderStatus{{Node: corrupt, Operator: corrupt}, {Node: gone, Operator: gone}}}
	st.Report.Segments = 1
	for _, want := range []int{1, 0} {
		safe := h.Findings(st, poll.Standing{Freshness: ledger.FreshProven}).Margin
		if may := h.Less(st).Operators; may != want || safe != (want > 0) {
			t.Errorf("%d operators may be lost, want %d; safe margin: %v", may, want, safe)
		}
		st.Holders[1].Err = errors.New("no answer")
	}
}

// With the code 2/4, a check finds one shard corrupt, which its holder still lists. The status does not count
// on another holder. Only a check that has read all of that holder's bytes may count on it.
func TestPartialCheckCountsNoDoubtedHolder(t *testing.T) {
	corrupt, other := ident.PublicKey{1}, ident.PublicKey{2}
	for name, holder := range map[string]status.HolderStatus{"doubted": {Doubted: true}, "scant": {Scant: true}, "busy": {Err: shardrpc.ErrBusy}} {
		holder.Node, holder.Operator = other, other
		st := status.Status{Withstands: 1, Holders: []status.HolderStatus{{Node: corrupt, Operator: corrupt}, holder}}
		st.Report.Segments = 1
		for _, all := range []bool{false, true} {
			h := Health{
				Segments: 1, Shards: 4, Present: 3, Margin: 1, Operators: 1, all: all,
				failed: map[custody.Shard]bool{{}: true}, faults: map[ident.PublicKey]int{corrupt: 1}, served: map[ident.PublicKey]bool{other: true},
			}
			safe := h.Findings(st, poll.Standing{Freshness: ledger.FreshProven}).Margin
			if may := h.Less(st).Operators; safe != all || (may > 0) != all {
				t.Errorf("%s, all read: %v: %d operators may be lost; safe margin: %v", name, all, may, safe)
			}
		}
	}
}

// With the code 2/4, a check finds corrupt shards of different segments, which the samples of the status miss.
// Unless it has read everything, the other shards of those holders are in doubt.
func TestPartialCheckDoubtsWhomItCatches(t *testing.T) {
	for _, c := range []struct {
		caught, want int
		all          bool
	}{{1, 1, false}, {2, 0, false}, {3, 0, false}, {3, 1, true}} {
		h := Health{Segments: 9, Margin: 1, Operators: 1, all: c.all, faults: map[ident.PublicKey]int{}}
		st := status.Status{Withstands: 2}
		st.Report.Segments = 9
		for i := range c.caught {
			node := ident.PublicKey{byte(i + 1)}
			st.Holders, h.faults[node] = append(st.Holders, status.HolderStatus{Node: node, Operator: node}), 1
		}
		safe := h.Findings(st, poll.Standing{Freshness: ledger.FreshProven}).Margin
		if may := h.Less(st).Operators; may != c.want || safe != (c.want > 0) {
			t.Errorf("%+v: %d operators may be lost; safe margin: %v", c, may, safe)
		}
	}
}

func TestCheckSettlesNothingAboutALostVolume(t *testing.T) {
	node := ident.PublicKey{1}
	h := Health{all: true, served: map[ident.PublicKey]bool{node: true}}
	for _, partial := range []bool{false, true} {
		st := status.Status{Holders: []status.HolderStatus{{Node: node, Doubted: true, Partial: partial}}}
		if got := h.settles(st); got == partial {
			t.Errorf("a volume is away: %v; the check overrules the doubt: %v", partial, got)
		}
	}
}

func TestCheckOverrulesNoLaterFindingOfMembers(t *testing.T) {
	node := ident.PublicKey{1}
	for _, c := range []struct {
		before, after int64
		faults        int
		want          bool
	}{{0, 0, 0, false}, {2, 2, 0, false}, {0, 2, 2, false}, {0, 1, 0, true}, {2, 3, 2, true}} {
		report := ledger.AuditReport{Holders: []ledger.HolderReport{{Node: node, State: ledger.HolderOK, Shards: 9, Missing: c.before}}}
		h := Health{audits: []ledger.AuditReport{report, report, report}, faults: map[ident.PublicKey]int{node: c.faults}}
		if got := h.foundSince(status.Status{Holders: []status.HolderStatus{{Node: node, Known: c.after}}}, 3); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

// Two holders each lack one shard and say so. That clears their other shards only if they said it before it was sampled.
func TestLateAdmissionClearsNoHolderOfACheck(t *testing.T) {
	a, b, lacks := ident.PublicKey{1}, ident.PublicKey{2}, []custody.Shard{{}}
	st := status.Status{Withstands: 1, Holders: []status.HolderStatus{{Node: a, Operator: a, Lacks: lacks}, {Node: b, Operator: b, Lacks: lacks}}}
	for late, want := range map[bool]int{false: 1, true: 0} {
		h := Health{
			Operators: 1, failed: map[custody.Shard]bool{{}: true},
			faults: map[ident.PublicKey]int{a: 1, b: 1}, caught: map[ident.PublicKey]bool{a: late, b: late},
		}
		if got := h.operatorsAfter(st); got != want {
			t.Errorf("admitted late: %v; %d operators may be lost, want %d", late, got, want)
		}
	}
}
