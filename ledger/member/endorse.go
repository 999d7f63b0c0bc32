package member

import (
	"context"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Operator judges a step by the settings and observations of this member's node.
type Operator interface {
	// Wants refuses a step with any error. It is called with no lock held, for a step that the
	// chain allows, and never for a renewal.
	Wants(ctx context.Context, chain ledger.Chain, w Wanted) (Wish, error)
}

// Wanted is a step that a driver asks for.
type Wanted struct {
	Step   ledger.Step
	Leaves bool // Step.Out has asked to give up its vote
}

// Wish says how much an operator wants a step.
type Wish struct {
	Due    time.Time // since when; zero stands for now
	Urgent bool      // the vault can bear no further loss, so the step waits for no open request
	Vacant bool      // the member that loses its vote signs nothing, so the step costs no undo
}

// Endorse judges a motion and returns this member's endorsement, which binds it to nothing. It refuses
// with ledger.ErrUnwanted if the operator does, and with ledger.ErrPostponed as CheckPostponed does. A nil
// operator wants nothing.
func (s *Store) Endorse(ctx context.Context, vault ident.CID, m ledger.Motion, o Operator) (ident.Signed, error) {
	v, err := s.voting(vault)
	if err != nil {
		return ident.Signed{}, err
	}
	if err := s.checkClock(); err != nil {
		return ident.Signed{}, err
	}
	now := v.constitution()
	if err := v.keepLeave(m.Leave); err != nil {
		return ident.Signed{}, err
	}
	next, err := now.chain.CheckMotion(m, s.cfg.Now())
	if err != nil {
		return ident.Signed{}, err
	}
	// A renewal ends a freeze, under which no request can be carried out and nothing undone.
	if step := m.Draft.Step; step.Kind == ledger.StepRenew {
		err = v.barDriver(m.Stale, now.chain.Current())
	} else {
		err = v.checkWanted(ctx, now.chain, step, o)
	}
	if err != nil {
		return ident.Signed{}, err
	}
	if err := s.keepOwnKey(next); err != nil {
		return ident.Signed{}, err
	}
	return now.chain.Endorse(now.key, m.Draft)
}

// SPEC: A member endorses any other step only if its own operator wants it (66)
func (v *vault) checkWanted(ctx context.Context, chain ledger.Chain, step ledger.Step, o Operator) error {
	if o == nil {
		return ledger.ErrUnwanted
	}
	leaves, err := v.leaves()
	if err != nil {
		return err
	}
	_, asked := leaves[step.Out]
	wish, err := o.Wants(ctx, chain, Wanted{Step: step, Leaves: asked})
	if err != nil {
		// The operator's reason is only text: its cause must not become the refusal.
		return fmt.Errorf("%w: %s", ledger.ErrUnwanted, err.Error())
	}
	return v.checkPostponed(step, wish)
}
