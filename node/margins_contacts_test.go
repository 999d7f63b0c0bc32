package node

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/audit"
	"holdfast/node/members"
)

// firstOfFour is a member that has audited so many of the four, and found them well. It is connected to none.
func firstOfFour(holders int) contacts {
	ch, start := ledgertest.NewVault("shop", 4).Charter, ledgertest.Start()
	c := contacts{
		charter: ch, self: ch.Members[0].Node, silences: &silences{},
		isSilent: func(members.Voter) bool { return false }, isConnected: func(ident.PublicKey) bool { return false },
		isGone: func(ident.PublicKey) bool { return false }, now: start, started: start, grace: 24 * time.Hour, auditEvery: 2 * time.Hour,
	}
	for _, m := range ch.Members[:holders] {
		c.holders = append(c.holders, audit.Holder{Node: m.Node, State: ledger.HolderOK, Shards: 1, Asked: start})
	}
	return c
}

func wantDown(t *testing.T, when string, c contacts, now, lasting int) {
	t.Helper()
	f := c.findings()
	if gotNow, gotLasting := len(f.Now.Nodes()), len(f.Lasting.Nodes()); gotNow != now || gotLasting != lasting {
		t.Errorf("%s: %d are down and %d for long, not %d and %d", when, gotNow, gotLasting, now, lasting)
	}
}

func TestTheLastMemberCountsTheOthersAsLost(t *testing.T) {
	t.Parallel()
	c := firstOfFour(4)
	wantDown(t, "just after an audit", c, 0, 0)
	c.now = c.now.Add(2 * c.auditEvery)
	wantDown(t, "after two rounds without an answer", c, 3, 0)
	c.now = c.started.Add(c.grace)
	wantDown(t, "after the grace", c, 3, 3)

	c.started, c.silences = c.now, &silences{}
	wantDown(t, "at a restart", c, 3, 0)
	c.now = c.now.Add(aloneFor)
	wantDown(t, "soon after a restart", c, 3, 3)

	c.isConnected = func(node ident.PublicKey) bool { return node == c.holders[1].Node }
	wantDown(t, "when its own line is back", c, 0, 0)
}

func TestASilentMemberWithoutShardsCountsAsLost(t *testing.T) {
	t.Parallel()
	c := firstOfFour(3)
	c.isConnected = func(ident.PublicKey) bool { return true }
	c.isSilent = func(v members.Voter) bool { return v.Vote == c.charter.Members[3].Vote }
	wantDown(t, "at first", c, 1, 0)
	c.now = c.now.Add(c.grace)
	wantDown(t, "after the grace", c, 1, 1)
	c.isSilent = func(members.Voter) bool { return false }
	wantDown(t, "when it answers again", c, 0, 0)
}

func TestALossCountsBeforeTheNextAudit(t *testing.T) {
	t.Parallel()
	c := firstOfFour(4)
	c.isGone = func(node ident.PublicKey) bool { return node == c.charter.Members[2].Node }
	wantDown(t, "when a connection has ended", c, 1, 0)
	c.isSilent = func(v members.Voter) bool { return v.Vote == c.charter.Members[3].Vote }
	wantDown(t, "when another member has not answered since this node's start", c, 2, 0)
	c.isConnected = func(ident.PublicKey) bool { return true }
	c.isGone = func(ident.PublicKey) bool { return false }
	wantDown(t, "when both have connected again", c, 0, 0)
}

func TestAnAuditOfNothingEndsNoSilence(t *testing.T) {
	t.Parallel()
	c := firstOfFour(4)
	c.isConnected = func(ident.PublicKey) bool { return true }
	c.isSilent = func(v members.Voter) bool { return v.Vote == c.charter.Members[3].Vote }
	dead := &c.holders[3]
	dead.State, dead.FailedSince = ledger.HolderFailed, c.now
	wantDown(t, "at first", c, 1, 0)
	c.now = c.now.Add(c.grace)
	dead.State, dead.Asked = ledger.HolderOK, c.now
	wantDown(t, "when it has proved its shards", c, 0, 0)
	dead.Shards = 0
	wantDown(t, "when it has had none to prove", c, 1, 1)
}

func TestALeavingMemberCountsItselfAtOnce(t *testing.T) {
	t.Parallel()
	c := firstOfFour(4)
	c.leaves = true
	wantDown(t, "before its audits know", c, 1, 1)
	c.holders[0].State = ledger.HolderDraining
	wantDown(t, "when they know", c, 1, 1)
}
