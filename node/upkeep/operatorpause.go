package upkeep

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/repair"
)

// This file holds the rule by which a steward passes over an operator whose node has failed as a
// new holder. Plans choose the same operator for a row every time, so one with many nodes could
// fail with one after the other for ever.
//
// The operator gets nothing in the first half of a pause. In the second half its other nodes are
// tried, since there may be no other place. Slow failures double the pause, so that several
// operators cannot each outlast the pause of the others. One during a pause doubles the next, so that
// an operator cannot keep the crew busy for as long as it is passed over. So does a long shift of the
// slow crew, whoever has caused it: that job may succeed, or be of an invented vault.

// longestPausePart is what part of the grace a pause lasts at most.
const longestPausePart = 4

// operatorIn is an operator in one vault.
type operatorIn struct {
	vault    ident.CID
	operator ident.PublicKey
}

type operatorPause struct {
	since  time.Time
	length time.Duration
	slow   bool      // another job has failed slowly since, or has kept the crew busy
	held   time.Time // it is passed over until then at least, since its vault waits for its turn
}

// pauseOperator begins a pause for the operator of a node, unless one is running. The caller holds
// the lock.
func (w *Steward) pauseOperator(vault ident.CID, r repair.Result, node ident.PublicKey, length time.Duration) {
	signed, err := r.Certificate(context.Background(), node)
	if err != nil {
		return // the node is gone
	}
	c, err := ledger.VerifyNodeCertificate(signed)
	if err != nil {
		return
	}
	at, now := operatorIn{vault, c.Operator}, w.pauseTime(vault)
	last := w.operatorPause[at]
	if last.within(now, last.length) {
		last.slow = last.slow || r.Slow
		w.operatorPause[at] = last
		return
	}
	if r.Slow || last.slow {
		length = max(length, min(2*last.length, w.Rules.After/longestPausePart))
	}
	w.operatorPause[at] = operatorPause{since: now, length: length}
}

// pauseTime returns the time by which the pauses of a vault are measured. It stands still in a shift
// that could outlast the longest pause. The caller holds the lock.
//
// SPEC: A wait for the slow queue counts for at most half an hour of that.
func (w *Steward) pauseTime(vault ident.CID) time.Time {
	now := w.Now()
	if stop := w.slowWork.began.Add(slowTurn); w.slowWork.waiting[vault] && now.After(stop) {
		return stop
	}
	return now
}

// prolongPauses adjusts the pauses of the vaults that have waited long for the slow crew, or are going
// to: the operator that has failed would else be the first again in their next shift. The caller holds the lock.
func (w *Steward) prolongPauses(from map[ident.CID]string) {
	now := w.Now()
	took := now.Sub(w.slowWork.began)
	for at, p := range w.operatorPause {
		if took < longShift || !w.slowWork.waiting[at.vault] {
			continue
		}
		stood := max(took-slowTurn, 0)
		p.since, p.held, p.slow = p.since.Add(stood), p.held.Add(stood), true
		if turn := w.slowWork.slow[from[at.vault]].turn; turn.After(now) && p.within(now, p.length) {
			p.held = turn.Add(p.length / 2)
		}
		w.operatorPause[at] = p
	}
}

// operatorPaused reports whether all nodes of an operator are passed over.
func (w *Steward) operatorPaused(at operatorIn) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	p, now := w.operatorPause[at], w.pauseTime(at.vault)
	return p.within(now, p.length/2) || p.within(now, p.held.Sub(p.since))
}

func (p operatorPause) within(now time.Time, d time.Duration) bool {
	return !now.Before(p.since) && now.Sub(p.since) < d
}
