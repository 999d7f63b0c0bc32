package audit

import (
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Holders returns what is known of every holder of a vault, sorted by node.
func (b *Board) Holders(vault ident.CID) []Holder {
	b.mu.Lock()
	defer b.mu.Unlock()
	var all []Holder
	newcomer := b.newcomer(vault)
	for at := range b.holdersOf(vault) {
		all = append(all, b.judge(at, b.vettingOf(at.node, newcomer)))
	}
	slices.SortFunc(all, func(x, y Holder) int { return x.Node.Compare(y.Node) })
	return all
}

// Holder returns what is known of one.
func (b *Board) Holder(vault ident.CID, node ident.PublicKey) (Holder, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	at := place{vault, node}
	if b.holders[at] == nil {
		return Holder{}, false
	}
	if r := b.nodes[node]; r == nil || b.rules.Vetting.isOver(*r, *b.holders[at], b.rules.Now()) {
		return b.judge(at, b.rules.Vetting), true // without a pass over all holders
	}
	return b.judge(at, b.vettingOf(node, b.newcomer(vault))), true
}

// judge puts together what is known of a holder.
func (b *Board) judge(at place, vetting Vetting) Holder {
	now, v := b.rules.Now(), *b.holders[at]
	r := newReach(ident.PublicKey{}, now)
	if known := b.nodes[at.node]; known != nil {
		r = known.confirmedBy(v.Reach)
	}
	h := Holder{
		Node: at.node, Operator: r.Operator, Asked: moment(r.Asked), Proof: moment(v.proof()),
		Down: time.Duration(max(r.Down, v.Mute.For)) * time.Millisecond, Excused: time.Duration(r.Excused) * time.Millisecond,
		Shards: v.Shards, Missing: v.missing(), FailedSince: moment(v.Whole.Failed), Passed: v.Passed, Failed: v.Failed, Timeouts: v.Timeouts,
		Unrecorded: v.unrecorded,
	}
	state, since := r.state(now, b.rules.RepairAfter)
	if v.Shards == 0 && r.hasOutlasted(b.rules.RepairAfter, now) {
		state = ledger.HolderGone
	}
	if state == ledger.HolderGone { // also if it has just answered
		h.Down = max(h.Down, b.rules.RepairAfter)
	}
	answers := state == ledger.HolderOK || state == ledger.HolderDraining
	// A new outage does not bring back a holder that has proved nothing for the grace.
	// An announced one excuses only the time that it has taken from the allowance.
	outage := state == ledger.HolderSuspect || state == ledger.HolderPaused ||
		state == ledger.HolderAway && v.Mute.For-r.Absent >= b.rules.RepairAfter.Milliseconds()
	mute := v.Mute.Since > 0 && (answers || outage && v.Mute.state(b.rules.RepairAfter) == ledger.HolderGone)
	if mute {
		state, since = v.Mute.state(b.rules.RepairAfter), v.Mute.Since
	}
	if answers && v.Whole.Failed > 0 && state != ledger.HolderGone {
		state, since = ledger.HolderFailed, v.Whole.Failed
	}
	h.State, h.Since = state, moment(since)
	if state == ledger.HolderAway {
		h.Until = moment(r.Away)
	}
	h.Weight, h.Why = weight(r, v, vetting, now)
	h.Why = because(h, mute, h.Why)
	return h
}

// because says first what is wrong with the state, then what is missing, and then what
// keeps the weight down.
func because(h Holder, mute bool, why string) string {
	at := h.Since.UTC().Format("2006-01-02 15:04 UTC")
	var state string
	switch h.State {
	case ledger.HolderSuspect:
		state = "has not answered since " + at
		if mute {
			state = "answers, but has proved too few of the requested shards since " + at
		}
	case ledger.HolderFailed:
		state = "failed too many audits: data not proved since " + at + " counts as lost"
	case ledger.HolderPaused:
		state = "its volume has been missing since " + at
	case ledger.HolderGone:
		state = "has not served its shards since " + at + ", all or much of the time"
	case ledger.HolderAway:
		state = "announced that it is away until " + h.Until.UTC().Format("2006-01-02 15:04 UTC")
	}
	return join(state, lacking(h), why)
}

func lacking(h Holder) string {
	if h.Unrecorded {
		return "shards may be missing that the auditor's disk is too full to record"
	}
	if h.Missing == 0 {
		return ""
	}
	return fmt.Sprintf("%d of its %d shards are missing", h.Missing, h.Shards)
}

func join(parts ...string) string {
	all := ""
	for _, p := range parts {
		if p != "" && all != "" {
			all += "; "
		}
		all += p
	}
	return all
}
