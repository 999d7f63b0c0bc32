package upkeep

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/node/audit"
	"holdfast/node/repair"
)

// A holder that has dropped its shards chooses how each member finds that out. It must not keep
// them from agreeing by a different way for each.
func TestDifferentFindingsAddUp(t *testing.T) {
	t.Parallel()
	b, w, _ := newSteward(t)
	b.Commit(1)
	s := &survey{Steward: w}
	in, err := s.read(t.Context(), b.Vault.ID())
	must(t, err)
	holder := custody.Holder{Node: ledgertest.Key("no member's node").Public(), Operator: ledgertest.Key("no member").Public()}
	const long = 30 * time.Hour
	var (
		well   = audit.Holder{State: ledger.HolderOK}
		gone   = audit.Holder{State: ledger.HolderGone, Down: long}
		failed = audit.Holder{State: ledger.HolderFailed, FailedSince: b.Clock.Now()}
		flaps  = audit.Holder{State: ledger.HolderSuspect, Down: time.Minute, FailedSince: b.Clock.Now()}
		wiped  = audit.Holder{State: ledger.HolderOK, Missing: 9}
		dented = audit.Holder{State: ledger.HolderOK, Missing: 5}
	)
	for name, c := range map[string]struct {
		own    audit.Holder
		others []audit.Holder
		lost   bool
	}{
		"gone, failed and a liar":              {gone, []audit.Holder{gone, failed, well}, true},
		"gone, failed and a member that died":  {gone, []audit.Holder{gone, failed}, true},
		"gone, failed with outages and a liar": {gone, []audit.Holder{gone, flaps, well}, true},
		"gone, admitted and a liar":            {gone, []audit.Holder{failed, wiped, well}, true},
		"failed, admitted and a liar":          {failed, []audit.Holder{failed, wiped, well}, true},
		"a bad route and a liar":               {gone, []audit.Holder{failed, well, well}, false},
		"the same after a smaller loss":        {gone, []audit.Holder{gone, dented, dented}, false},
		"failed after a smaller loss":          {failed, []audit.Holder{failed, dented, dented}, false},
		"it serves this node":                  {well, []audit.Holder{gone, failed, wiped}, false},
	} {
		of := func(h audit.Holder) audit.Holder {
			h.Node, h.Shards, h.Asked = holder.Node, 10, b.Clock.Now()
			return h
		}
		var reports []ledger.AuditReport
		for _, m := range b.Vault.Charter.Members {
			if m.Operator != s.Keys.Cert.Operator && len(reports) < len(c.others) {
				r := s.report(of(c.others[len(reports)]))
				r.Operator = m.Operator
				reports = append(reports, r)
			}
		}
		in.audited.Holders[holder.Node], in.audited.Failed = of(c.own), nil
		if !c.own.FailedSince.IsZero() {
			in.audited.Failed = map[ident.PublicKey]map[custody.Shard]bool{holder.Node: {}}
		}
		got := s.condition(in, holder, repair.Condition{Silent: c.own.Down}, reports)
		if lost := got.Silent == long && !got.Unconfirmed || s.failedToAll(in, reports)[holder.Node]; lost != c.lost {
			t.Errorf("%s: lost %v, %+v", name, lost, got)
		}
	}
}
