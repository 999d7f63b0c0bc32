package charters

import (
	"context"
	"fmt"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/p2p/driver"
	"holdfast/p2p/poll"
)

// This file holds the rule that a change which visibly lacks a quorum freezes no one, and what a change says that fails
// after members have frozen. Only a successor ends a freeze: thawing by a timeout could lose a final entry.

// ErrUnfinished says that a change has failed after members froze for it. They vote for no backup until any change succeeds.
var ErrUnfinished = errkind.New(errkind.Network, "the change is unfinished")

// CheckQuorum asks the members afresh, and fails with poll.ErrNoQuorum if too few answer for an ordinary change.
// Members that are frozen already count, so a change can end an unfinished one.
//
// SPEC: Before the first `freeze`, a quorum must sign its heads for a fresh nonce.
func (chg *Changer) CheckQuorum(ctx context.Context) error {
	if err := chg.AskQuorum(ctx); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	return nil
}

// CheckKnownQuorum is CheckQuorum, but asks only if the last Sync has found too few members. It fails a change before
// a person is asked anything, and lets a rescue pass.
func (chg *Changer) CheckKnownQuorum(ctx context.Context) error {
	if !chg.Voters().LacksAnswers() {
		return nil
	}
	return chg.CheckQuorum(ctx)
}

// freezeTally is what one change knows of the members that it has asked to freeze. True is a signed freeze, and false
// a request without an answer.
type freezeTally map[ident.PublicKey]bool

func (t freezeTally) note(answers []poll.Answer[driver.Frozen]) {
	for _, a := range answers {
		if !denial.In(a.Err) {
			t[a.Member.Operator] = t[a.Member.Operator] || a.Err == nil
		}
	}
}

// explain adds to the failure of a change under a charter what that means for backups.
func (t freezeTally) explain(err error, ch ledger.Charter) error {
	signed, spare := 0, len(ch.Members)-ch.Quorum()
	for _, hasSigned := range t {
		if hasSigned {
			signed++
		}
	}
	switch {
	case signed > spare:
		return fmt.Errorf("%w, and backups are stopped: %w", ErrUnfinished, err)
	case signed > 0, len(t) > spare:
		return fmt.Errorf("%w, and backups may be stopped: %w", ErrUnfinished, err)
	}
	return err
}
