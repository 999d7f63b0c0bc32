//go:build slow

package upkeep

import (
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/node/nodetest"
	"holdfast/node/repair"
)

// A holder that this node misses is lost if others miss it too. What others say is asked
// for only then.
func TestAStewardAsksOthersWhoIsSilent(t *testing.T) {
	t.Parallel()
	b, w, who := newSteward(t)
	b.Commit(1)
	s := &survey{Steward: w}
	must(t, s.look(t.Context(), b.Vault.Charter))
	in, err := s.read(t.Context(), b.Vault.ID())
	must(t, err)
	lost := b.Vault.Members[3].Node.Public()
	number := 0
	for h, holder := range in.custody.Holders() {
		in.audited.Holders[holder.Node] = audit.Holder{Node: holder.Node, State: ledger.HolderOK}
		if holder.Node == lost {
			number = h
		}
	}
	found := func(m int, state ledger.HolderState, hours int) {
		who.finds[b.Vault.Members[m].Node.Public()] = []ledger.HolderReport{{Node: lost, State: state, Since: ledger.Millis(b.Clock.Now().Add(-time.Duration(hours) * time.Hour))}}
	}
	judged := func() repair.Condition {
		t.Helper()
		v := s.view(in)
		must(t, s.confirm(t.Context(), &v, in))
		return v.Condition(number)
	}
	who.finds = map[ident.PublicKey][]ledger.HolderReport{}
	if c := judged(); c != (repair.Condition{}) {
		t.Errorf("it serves: %+v", c)
	}
	in.audited.Holders[lost] = audit.Holder{Node: lost, State: ledger.HolderGone, Down: 30 * time.Hour}
	for _, x := range []struct {
		say  func()
		want repair.Condition
	}{
		{func() {}, repair.Condition{Unreached: true}}, // nobody answers
		{func() { found(1, ledger.HolderOK, 50); found(2, ledger.HolderOK, 50) }, repair.Condition{Unreached: true}},
		{func() { found(1, ledger.HolderGone, 26) }, repair.Condition{Unreached: true, Silent: 26 * time.Hour}},
		{func() { found(2, ledger.HolderSuspect, 3) }, repair.Condition{Unreached: true, Silent: 26 * time.Hour}},
		{func() { found(1, ledger.HolderSuspect, 2) }, repair.Condition{Unreached: true, Silent: 3 * time.Hour}},
	} {
		x.say()
		if got := judged(); got != x.want {
			t.Errorf("%+v, want %+v", got, x.want)
		}
	}
}

// What a holder that has failed as a whole has not proved since is lost, if others find that
// it has failed too.
func TestFailedHoldersAreJudgedByMembersTogether(t *testing.T) {
	t.Parallel()
	b, w, who := newSteward(t)
	segments := b.Commit(2)
	s := &survey{Steward: w}
	must(t, s.look(t.Context(), b.Vault.Charter))
	in, err := s.read(t.Context(), b.Vault.ID())
	must(t, err)
	failed := b.Vault.Members[3].Node.Public()
	shown, hidden := nodetest.ShardOf(t, in.custody, segments[0], failed), nodetest.ShardOf(t, in.custody, segments[1], failed)
	in.audited.Holders[failed] = audit.Holder{Node: failed, State: ledger.HolderFailed, FailedSince: b.Clock.Now()}
	in.audited.Failed = map[ident.PublicKey]map[custody.Shard]bool{failed: {shown: true}}
	says := func(state ledger.HolderState, since int64) map[ident.PublicKey][]ledger.HolderReport {
		return map[ident.PublicKey][]ledger.HolderReport{b.Vault.Members[1].Node.Public(): {{Node: failed, State: state, Failed: since}}}
	}
	for name, c := range map[string]struct {
		finds map[ident.PublicKey][]ledger.HolderReport
		lost  int
	}{
		"nobody answers":        {nil, 0},
		"another finds it well": {says(ledger.HolderOK, 0), 0},
		"another says the same": {says(ledger.HolderFailed, 7), 1},
	} {
		who.finds = c.finds
		v := s.view(in)
		if len(v.Missing(hidden.Segment)) != 1 || len(v.Missing(shown.Segment)) != 0 {
			t.Errorf("%s: this node's own view: %v, %v", name, v.Missing(hidden.Segment), v.Missing(shown.Segment))
		}
		must(t, s.confirm(t.Context(), &v, in))
		if got := v.Missing(hidden.Segment); len(got) != c.lost || len(v.Missing(shown.Segment)) != 0 {
			t.Errorf("%s: lost %v", name, got)
		}
		if got := v.Unproved(hidden.Segment); len(got) != c.lost || len(v.Unproved(shown.Segment)) != 0 {
			t.Errorf("%s: spare sources %v", name, got)
		}
	}
}

// A removed holder that answers audits cannot keep its shards in place by announcing absences.
func TestRemovedHolderIsNotExcused(t *testing.T) {
	t.Parallel()
	b, w, who := newStewardAmong(t, 5)
	b.Commit(1)
	s := &survey{Steward: w}
	must(t, s.look(t.Context(), b.Vault.Charter))
	in, err := s.read(t.Context(), b.Vault.ID())
	must(t, err)
	node := b.Vault.Members[3].Node.Public()
	next := b.Vault.Next(func(c *ledger.Charter) {
		c.Members = slices.DeleteFunc(slices.Clone(c.Members), func(m ledger.Member) bool { return m.Node == node })
	})
	in.chain, err = in.chain.Append(b.Vault.Succeed(b.Vault.OwnerLane(), next, false))
	must(t, err)
	away := audit.Holder{Node: node, State: ledger.HolderAway}
	in.audited.Holders[node] = away
	in.audited.Holders[b.Vault.Members[2].Node.Public()] = audit.Holder{State: ledger.HolderSuspect} // so that others are asked
	who.finds = map[ident.PublicKey][]ledger.HolderReport{}
	for _, m := range b.Vault.Members {
		who.finds[m.Node.Public()] = []ledger.HolderReport{away.Report()}
	}
	v := s.view(in)
	must(t, s.confirm(t.Context(), &v, in))
	if _, out := repair.Plan(v, 0); out.Leaving != 1 {
		t.Errorf("its shard is not to be moved: %+v", out)
	}
}

// A removed holder can stay suspect for ever without becoming gone: it answers the audit of one vault
// and misses that of the next, or it serves just one member. Its shards leave all the same.
func TestRemovedHolderIsNotWaitedFor(t *testing.T) {
	t.Parallel()
	b, w, who := newStewardAmong(t, 5)
	b.Commit(1)
	s := &survey{Steward: w}
	must(t, s.look(t.Context(), b.Vault.Charter))
	in, err := s.read(t.Context(), b.Vault.ID())
	must(t, err)
	node := b.Vault.Members[3].Node.Public()
	next := b.Vault.Next(func(c *ledger.Charter) {
		c.Members = slices.DeleteFunc(slices.Clone(c.Members), func(m ledger.Member) bool { return m.Node == node })
	})
	in.chain, err = in.chain.Append(b.Vault.Succeed(b.Vault.OwnerLane(), next, false))
	must(t, err)
	suspect := audit.Holder{Node: node, State: ledger.HolderSuspect, Down: time.Minute}
	in.audited.Holders[node] = suspect
	who.finds = map[ident.PublicKey][]ledger.HolderReport{}
	for _, other := range s.others(in.chain.Current()) { // too few confirm it at first
		who.finds[other.Node] = []ledger.HolderReport{suspect.Report()}
		v := s.view(in)
		must(t, s.confirm(t.Context(), &v, in))
		for segment := range in.custody.All() {
			if rows := repair.NewJudge(v).Left(segment, ident.PublicKey{}); len(rows) != 1 {
				t.Errorf("with %d reports, rows %v may get a new holder", len(who.finds), rows)
			}
		}
	}
}
