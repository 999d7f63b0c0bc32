package succession

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
)

// This file holds when a member drives, and what.

// A driver begins no more at the very end of its turn, since the next one would interrupt it.
const (
	tailPart    = 5
	longestTail = 5 * time.Second
)

// leastRetry is the shortest pause before a motion that has failed is made again.
const leastRetry = 2 * time.Second

// driveLimit bounds one drive. One that outlasts its turn may still succeed, if the next driver is absent.
const driveLimit = 30 * time.Minute

// todo is what a member has to do in its turn.
type todo struct {
	frozenFor ident.Signed // the successor for which it has frozen; zero for none
	steps     []planned
	leaves    map[ident.PublicKey]ident.Signed // requests to leave, by operator
}

func (t todo) isEmpty() bool { return t.frozenFor.IsZero() && len(t.steps) == 0 }

// driveAll drives those of some vaults in which it is this node's turn, and something is to be done.
func (m *Manager) driveAll(ctx context.Context, due []ledger.Chain) {
	if m.untold.Swap(false) {
		m.tellDrivers(ctx, due)
	}
	var vaults []ident.CID
	for _, chain := range due {
		isTurn, next := m.turnIn(chain.Current())
		m.turns.postpone(chain.ID(), next)
		t, err := m.todo(ctx, chain) // out of turn too, for people
		mayAct := isTurn || m.Leaving()
		if err == nil && mayAct && !t.isEmpty() {
			vaults = append(vaults, chain.ID())
		}
	}
	if len(vaults) == 0 {
		return
	}
	err := m.turns.scheduler.Each(ctx, vaults, func(ctx context.Context, vault ident.CID) error {
		if err := m.takeTurn(ctx, vault); err != nil && ctx.Err() == nil {
			m.Log.Info("the members' change of a vault's rules is not made yet", "vault", vault.String(), "reason", err)
		}
		return nil
	})
	if err != nil {
		m.Log.Debug("not all turns were taken", "reason", err)
	}
}

// turnIn reports whether this node may begin to drive now, and returns when it may begin next.
func (m *Manager) turnIn(ch ledger.Charter) (isTurn bool, next time.Time) {
	now := m.Now()
	t, ok := ch.NextTurn(m.Self.Operator, now)
	if !ok {
		return false, now.Add(longestWait)
	}
	if now.Before(t.Start) {
		return false, t.Start
	}
	length := t.End.Sub(t.Start)
	return t.End.Sub(now) > min(length/tailPart, longestTail), t.Start.Add(time.Duration(len(ch.Members)) * length)
}

// todo reads what is to be done, and notes what is held back. It asks no other node.
func (m *Manager) todo(ctx context.Context, chain ledger.Chain) (t todo, err error) {
	s := m.situation(chain)
	err = m.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		t.frozenFor, _ = p.Member.Mandate(chain.ID())
		if t.leaves, err = p.Member.Leaves(chain.ID()); err != nil {
			return err
		}
		leaving := map[ident.PublicKey]bool{m.Self.Operator: m.Leaving()}
		for operator := range t.leaves {
			leaving[operator] = true
		}
		due := s.plan(leaving, m.Directory.Spaces)
		for i, step := range due {
			if step.obstacle != nil {
				continue
			}
			refusal := p.Member.CheckPostponed(chain.ID(), step.Step, step.wish)
			if refusal == nil {
				t.steps = append(t.steps, step)
				continue
			}
			due[i].obstacle = orObstacle(refusal, ledger.AwaitsOperators)
		}
		m.due.note(chain.Current(), due)
		return nil
	})
	return t, err
}

// takeTurn makes at most one charter. The vault may have waited for others, so everything is read again.
func (m *Manager) takeTurn(ctx context.Context, vault ident.CID) error {
	ctx, cancel := context.WithTimeout(ctx, driveLimit)
	defer cancel()
	chain, err := m.chain(ctx, vault)
	if err != nil || !m.votesIn(chain.Current()) {
		return err
	}
	if m.Leaving() {
		if err := m.askToLeave(ctx, chain); err != nil {
			return fmt.Errorf("ask to leave: %w", err)
		}
	}
	if isTurn, _ := m.turnIn(chain.Current()); !isTurn {
		return nil
	}
	t, err := m.todo(ctx, chain)
	if err != nil {
		return err
	}
	d := &drive{Manager: m, chain: chain, charter: chain.Current(), turn: chain.Current().Turn(m.Now())}
	defer func() { m.due.noteFailures(d.charter, d.failed) }()
	if t.frozenFor.IsZero() {
		t.steps = d.supported(d.askSupport(ctx, t.steps), t.steps)
	}
	if t.isEmpty() {
		return nil
	}
	err = d.run(ctx, t)
	if err == nil || errors.Is(err, errSucceeded) {
		return nil
	}
	d.tryAgain(t.steps)
	return err
}

// tryAgain makes the vault due once more within this turn, unless the store has handed the turn out. A newcomer that is
// still catching up fails a motion, and the next turn may be far. A step that has failed for long costs nothing more.
//
// SPEC: If a motion fails, it tries again within its turn, after as long as the step has been due.
func (d *drive) tryAgain(steps []planned) {
	var due time.Time
	for _, p := range steps {
		due = later(due, p.wish.Due)
	}
	now := d.Now().Round(0)
	again := now.Add(max(now.Sub(due), leastRetry))
	if d.key.IsZero() && again.Before(d.turn.End) {
		d.turns.postpone(d.chain.ID(), again)
	}
}
