package charters

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/holders"
)

var (
	// ErrOldProgram says that nodes could not read a vault's charter.
	ErrOldProgram = errors.New("some nodes run a holdfast that is too old")
	// ErrVersionOne says that a setting does not exist in a charter of version 1.
	ErrVersionOne = errors.New("strict holds and guarded membership need rules of version 2")
	// ErrNoApprovers says that guarded membership is asked for in a vault without guardians.
	ErrNoApprovers = errors.New("guarded membership needs guardians")
)

// CheckSettings is ledger.CheckSettings that also refuses settings which the charter cannot have.
func CheckSettings(prev, next ledger.Charter) error {
	switch {
	case !next.Upgraded() && (next.StrictHolds > 0 || next.GuardedMembers):
		return ErrVersionOne
	case !next.Upgraded() && !next.LongPast.IsZero():
		return fmt.Errorf("%w, and so do monthly and yearly snapshots", ErrVersionOne)
	case next.GuardedMembers && next.Threshold == 0:
		return ErrNoApprovers
	}
	return ledger.CheckSettings(prev, next)
}

// upgradeAndChange makes an upgrade in a charter of its own, and the rest of a change once that is
// in force. Guardians with older programs cannot read what else an upgrade would change.
func (chg *Changer) upgradeAndChange(ctx context.Context, e seal.Entropy, c Change) (Changed, error) {
	needsOwnCharter := c.Upgrade && !chg.Charter().Upgraded() && c.Following.Consent != Given
	if !needsOwnCharter || c.Request.Defined() {
		return chg.change(ctx, e, c)
	}
	whole, err := chg.successor(ctx, e, c)
	if err == nil {
		err = CheckSettings(chg.Charter(), whole)
	}
	if err != nil {
		return Changed{}, err
	}
	whole.V = chg.Charter().V
	alone, err := alike(whole, chg.Charter())
	if err != nil {
		return Changed{}, err
	}
	out, err := chg.change(ctx, e, Change{Upgrade: true, Renew: c.Renew, RequestOnly: c.RequestOnly, Reason: c.Reason})
	if !alone && !out.Done && out.Request.Defined() {
		chg.Warn("request %.8s is for the upgrade alone; the same command makes the other changes after it", out.Request.Hex())
	}
	if err != nil || !out.Done || alone {
		return out, err
	}
	c.Renew = false
	return chg.change(ctx, e, c)
}

// unreadyGuardians returns why an upgrade to a version must be announced; nothing if a quorum has
// every guardian's confirmation from a program that reads it.
func (chg *Changer) unreadyGuardians(ctx context.Context, version int64) (why []ledger.Reason) {
	confirmed, _ := chg.requests.Confirmations(ctx) // without an answer, no guardian is ready
	quorum := chg.Charter().Quorum()
	if slices.ContainsFunc(confirmed, func(c requests.Confirmed) bool { return c.Reads >= version && c.Kept < quorum }) {
		confirmed, _ = chg.requests.Confirmations(ctx) // the first call has handed them on
	}
	for _, g := range chg.Charter().Guardians {
		ready := func(c requests.Confirmed) bool { return c.Key == g.Key && c.Reads >= version && c.Kept >= quorum }
		if !slices.ContainsFunc(confirmed, ready) {
			text := fmt.Sprintf("guardian %q has not confirmed with a program that reads version %d", g.Name, version)
			why = append(why, ledger.Reason{Rule: ledger.RuleUpgrade, Text: text})
		}
	}
	return why
}

// checkPrograms refuses a successor that nodes of its operators could not read. Such a node would
// stop voting, and stop serving the shards that it has. An upgrade concerns every operator, and any
// other change the new ones.
func (chg *Changer) checkPrograms(ctx context.Context, next ledger.Charter) error {
	operators := concerned(chg.Charter(), next)
	if len(operators) == 0 {
		return nil
	}
	nodes, err := chg.Host.NodesOf(ctx, holders.NodesOf(chg.Replica, operators))
	if ctx.Err() != nil {
		return denial.Wrap(poll.ErrNetwork, err)
	}
	if err := checkNodesRead(next.V, nodes); err != nil {
		return err
	}
	for _, o := range operators {
		_, member := next.Member(o) // its vote key proves its program
		if !member && !slices.ContainsFunc(nodes, func(n p2p.Node) bool { return n.Certificate.Operator == o }) {
			chg.Warn("no node of %s answers; if it runs an older holdfast, it serves no shards of this vault until it is updated", holders.OperatorName(chg.Replica, o))
		}
	}
	return nil
}

// concerned returns the operators that have not had to read a charter of next's version in their role.
func concerned(prev, next ledger.Charter) (operators []ident.PublicKey) {
	if !next.Upgraded() {
		return nil
	}
	all := ledger.Upgrades(prev, next)
	for _, m := range next.Members {
		if _, seated := prev.MemberByNode(m.Node); all || !seated {
			operators = append(operators, m.Operator)
		}
	}
	for _, o := range next.Admitted {
		if all || !prev.Admits(o) {
			operators = append(operators, o)
		}
	}
	return operators
}

// checkNodesRead returns ErrOldProgram, with their names, if nodes cannot read a version of the charter.
func checkNodesRead(version int64, nodes []p2p.Node) error {
	var old []string
	for _, n := range nodes {
		if n.TooOldFor(version) {
			old = append(old, fmt.Sprintf("%q (node %s)", n.Certificate.Name, n.Certificate.Node.Short()))
		}
	}
	if len(old) == 0 {
		return nil
	}
	return fmt.Errorf("%w for rules of version %d: %s", ErrOldProgram, version, strings.Join(old, ", "))
}
