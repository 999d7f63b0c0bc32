package upkeep

import (
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/node/findings"
	"holdfast/node/members"
	"holdfast/node/repair"
)

// This file holds how a steward learns whether others find a holder silent too. What is
// made of it is ledger.Charter.Silence's rule.

// confirm replaces this node's own view of what is silent, withheld or failed by what all
// members that answer have found. They are asked only about what this node misses.
func (s *survey) confirm(ctx context.Context, v *repair.View, in seen) error {
	holders, own := in.custody.Holders(), make([]repair.Condition, len(in.custody.Holders()))
	misses := len(in.audited.Failed) > 0
	for h := range holders {
		own[h] = v.Condition(h)
		misses = misses || own[h].Silent > 0
	}
	var reports []ledger.AuditReport
	var emptied map[findings.HolderTo]findings.Lasting
	if misses {
		var err error
		if reports, err = s.reports(ctx, in.chain.Current()); err != nil {
			return err
		}
		emptied = s.countMovedAsMissing(in, reports)
		v.Condition = func(h int) repair.Condition { return s.condition(in, holders[h], own[h], reports) }
	}
	withheld, served := s.withheldByAll(ctx, in)
	failed := s.failedToAll(in, reports)
	found := findings.Agreed{
		Silent: map[findings.HolderName]repair.Condition{}, Failed: failed, Withheld: s.stillWithheld(in, withheld, served),
		Leaving: s.stillLeaving(in, v), Emptied: emptied, Candidates: v.Candidates,
	}
	for h := range holders {
		if own[h].Silent > 0 {
			found.Silent[findings.NameOf(holders[h])] = v.Condition(h)
		}
	}
	v.Missing = in.missing(slices.Collect(maps.Keys(found.Withheld)), failed)
	v.Unproved = in.unproved(failed)
	s.Takeover.Agree(in.chain.ID(), found)
	return nil
}

// condition is how a holder is, by what this node and others have found.
func (s *survey) condition(in seen, holder custody.Holder, own repair.Condition, reports []ledger.AuditReport) repair.Condition {
	var found []ledger.Sighting
	if h, known := in.audited.Holders[holder.Node]; known {
		if _, speaks := s.report(h).Sighting(holder.Node, s.Rules.After); speaks {
			found = append(found, ledger.Sighting{Operator: s.Keys.Cert.Operator, Silent: own.Silent, Excused: own.Excused})
		}
	}
	for _, r := range reports {
		one, speaks := r.Sighting(holder.Node, s.Rules.After)
		if !speaks {
			continue
		}
		if findsWrecked(r, holder.Node) && one.Silent < own.Silent {
			one.Silent, one.Excused = own.Silent, own.Excused
		}
		found = append(found, one)
	}
	all := in.chain.Current().Silence(holder.Operator, found)
	if own.Leaving && own.Silent == 0 && all.For == all.Excused {
		return own // it answers here, and others have only its announcement
	}
	return repair.Condition{
		Silent: all.For, Excused: all.Excused, Unconfirmed: all.Unconfirmed, Leaving: own.Leaving, Removed: own.Removed, Unreached: own.Silent > 0,
	}
}

// findsWrecked reports whether a member has found that a holder has failed or lacks most of its
// shards. A holder chooses how each member finds its loss, so such a finding must support the
// other kinds: else none of them would have enough members.
func findsWrecked(r ledger.AuditReport, node ident.PublicKey) bool {
	h, _ := r.Holder(node)
	return h.Failed > 0 || h.Missing > h.Shards/2
}

// countMovedAsMissing rewrites the reports of members that have rebuilt most shards of a holder which
// this node misses. Their finding would else end with a repair that no other member has counted. A count
// that only lags behind a backup does not last for the grace. It returns how long each has lasted.
func (s *survey) countMovedAsMissing(in seen, reports []ledger.AuditReport) map[findings.HolderTo]findings.Lasting {
	before := s.Takeover.AgreedOn(in.chain.ID()).Emptied
	all := s.unreported(in, before, reports)
	for _, r := range reports {
		for i := range r.Holders {
			h := &r.Holders[i]
			own := in.audited.Holders[h.Node]
			missing := own.Shards - (h.Shards - h.Missing)
			if !isMissed(own) || h.Shards >= own.Shards || missing <= own.Shards/2 {
				continue
			}
			at := findings.HolderTo{Node: h.Node, Member: r.Operator}
			since := s.first(before[at].Since)
			if all[at] = (findings.Lasting{Since: since, For: s.Now().Sub(since)}); all[at].For < s.Rules.After {
				continue
			}
			if h.Shards == 0 {
				h.Asked = r.Clock // it has nothing left to ask for, so its report is not stale
			}
			h.Shards, h.Missing = own.Shards, missing
		}
	}
	return all
}

// isMissed reports whether a holder is down or has failed.
func isMissed(h audit.Holder) bool { return h.Down != 0 || !h.FailedSince.IsZero() }

// gapPart is what part of the grace a gap between a member's reports counts for at most.
const gapPart = 10

// unreported returns the waits of members that have sent no report this time. These go on, but a long
// gap does not fill them: a member that returns may only lag.
func (s *survey) unreported(in seen, before map[findings.HolderTo]findings.Lasting, reports []ledger.AuditReport) map[findings.HolderTo]findings.Lasting {
	all := map[findings.HolderTo]findings.Lasting{}
	for at, l := range before {
		if !isMissed(in.audited.Holders[at.Node]) || slices.ContainsFunc(reports, func(r ledger.AuditReport) bool { return r.Operator == at.Member }) {
			continue
		}
		if earliest := s.Now().Add(-l.For - s.Rules.After/gapPart); l.Since.Before(earliest) {
			l.Since = earliest
		}
		all[at] = l
	}
	return all
}

// report is what this node's own audits say of one holder.
func (s *survey) report(h audit.Holder) ledger.AuditReport {
	return ledger.AuditReport{Operator: s.Keys.Cert.Operator, Clock: ledger.Millis(s.Now()), Holders: []ledger.HolderReport{h.Report()}}
}

// failedToAll returns the holders that have failed as a whole in the view of this node and
// of enough others; none of which f+1 members find that it shows what it holds.
func (s *survey) failedToAll(in seen, reports []ledger.AuditReport) map[ident.PublicKey]bool {
	failed, charter := map[ident.PublicKey]bool{}, in.chain.Current()
	for node := range in.audited.Failed {
		all := append(slices.Clone(reports), s.report(in.audited.Holders[node]))
		failed[node] = ledger.HasFailed(all, node, len(charter.Members)) && s.showsTo(in, node, reports) <= charter.Faults()
	}
	return failed
}

// showsTo counts the members to whom a holder shows what it holds. Its own operator is not
// heard.
func (s *survey) showsTo(in seen, node ident.PublicKey, reports []ledger.AuditReport) (members int) {
	for _, r := range reports {
		own := slices.ContainsFunc(in.custody.Of(node), func(i int) bool { return in.custody.Holders()[i].Operator == r.Operator })
		if one, speaks := r.Sighting(node, s.Rules.After); speaks && !own && one.Silent == 0 && !findsWrecked(r, node) {
			members++
		}
	}
	return members
}

// reports asks the other members what their audits have found.
func (s *survey) reports(ctx context.Context, charter ledger.Charter) (all []ledger.AuditReport, err error) {
	nonce, err := members.NewNonce()
	if err != nil {
		return nil, err
	}
	for _, a := range members.AskAll(ctx, s.others(charter), func(ctx context.Context, m ledger.Member) (ledger.AuditReport, error) {
		signed, err := s.Member(m.Node).Audits(ctx, charter.ID(), nonce, ident.PublicKey{})
		if err != nil {
			return ledger.AuditReport{}, err
		}
		return ledger.VerifyAuditReport(signed, charter, m, nonce)
	}) {
		all = append(all, a.Value)
	}
	return all, nil
}

// stillLeaving lists the holders that are to leave what they hold, since when this one knows. Those that
// are gone are among them: one that answers now and then decides itself how long it has been silent.
func (s *survey) stillLeaving(in seen, v *repair.View) map[findings.HolderName]time.Time {
	before, all := s.Takeover.AgreedOn(in.chain.ID()).Leaving, map[findings.HolderName]time.Time{}
	for h, holder := range in.custody.Holders() {
		if c := v.Condition(h); c.Leaving || c.Silent > 0 && !c.Unconfirmed && c.Overdue(v.Grace, false) >= 0 {
			name := findings.NameOf(holder)
			all[name] = s.first(before[name])
		}
	}
	return all
}

// first is now for what was not known before.
func (s *survey) first(since time.Time) time.Time {
	if now := s.Now(); since.IsZero() || since.After(now) {
		return now
	}
	return since
}
