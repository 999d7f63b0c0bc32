package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/nodehost"
	"holdfast/node/participants"
	"holdfast/vault"
	"holdfast/vault/replica/history"
)

// findOldMachines lets a dry run name them, on a machine that a recovery has given access. A real run must not open
// the vault yet: that may finish an interrupted enrolment, which the plan still has to do.
func (s *installer) findOldMachines(ctx context.Context) {
	if !s.session.timers.Dry || s.plan.Phrase == "" || !s.plan.Home.Taken(s.plan.Name) {
		return
	}
	s.session.Vault = s.plan.Name
	v, err := s.session.Open(ctx)
	if err == nil {
		defer v.Close()
		_, err = v.Replica.Sync(ctx)
	}
	if err != nil {
		s.session.Warn("the vault's other machines cannot be listed: %v", err)
		return
	}
	s.plan.Old = setup.OldMachines(ctx, v, cli.Hostname(), s.plan.Sources.Paths)
}

func machineText(d history.Device) string {
	text := fmt.Sprintf("%s (%s", d.Grant.Name, prose.Short(d.Grant.Device.String()))
	if !d.Last.IsZero() {
		text += ", last used " + typed.FormatTime(d.Last)
	}
	return text + ")"
}

// oldMachineStep comes before the first backup, which a revoked machine then cannot read. Without --revoke or a
// person's yes it revokes none: that cannot be undone.
func (s *session) oldMachineStep(ctx context.Context, v *vault.Session) {
	if !s.plan.JoinsOthers(v) && len(s.revoke) == 0 {
		return
	}
	for _, ref := range s.revoke {
		s.revokeMachine(ctx, v, ref)
	}
	for _, d := range setup.OldMachines(ctx, v, cli.Hostname(), s.plan.Sources.Paths) {
		rights, wanted := "add backups", false
		if d.Grant.Rights.CanRead() {
			rights = "read all your backups, also the new ones"
		}
		s.say("The machine %s can still %s.", machineText(d), rights)
		if s.asks(len(s.revoke) == 0) {
			wanted, _ = s.confirmOr(ctx, "Is it lost or replaced? Then revoke it for good", "no") // no answer is no
		}
		if wanted {
			s.revokeMachine(ctx, v, d.Grant.Device.String())
			continue
		}
		s.step("old_machine", stateSkipped, "It keeps its rights.")
		s.todo("revoke", "If the machine "+machineText(d)+" is lost or replaced, revoke it. Its backups stay:",
			remedy.Command{"vault", "device", "revoke", d.Grant.Device.String(), "--phrase-file", "KIT"}.String())
	}
	s.tellOldNode(v)
}

func (s *session) revokeMachine(ctx context.Context, v *vault.Session, ref string) {
	namesakes := slices.DeleteFunc(v.Replica.History.Devices(), func(d history.Device) bool {
		return d.Grant.Name != ref || d.Grant.Device == v.Replica.Device()
	})
	if len(namesakes) == 1 { // this machine often has the old one's name
		ref = namesakes[0].Grant.Device.String()
	}
	d, err := v.Replica.FindDevice(ref)
	if err == nil && d.Grant.Device == v.Replica.Device() {
		err = errors.New("that is this machine")
	}
	if err == nil {
		err = s.work.Revoke(ctx, s.App, v, s.plan.Words.Entropy, d.Grant.Device.String(), s.yes)
	}
	if err == nil || d.Revoked {
		s.plan.Revoked = append(s.plan.Revoked, d.Grant.Device)
	}
	switch {
	case err == nil:
		s.step("old_machine", stateDone, "The machine %s is revoked. Its backups stay, and it cannot read new ones.", machineText(d))
	case d.Revoked && errors.Is(err, ledger.ErrRevoked):
		s.step("old_machine", statePresent, "The machine %s is revoked.", machineText(d))
	default:
		s.failed("old_machine", "The old machine is NOT fully revoked", err)
	}
}

// tellOldNode speaks of the old machine's other role: revoking a device does nothing about a node. A node that
// answers is never called gone, since it may have moved.
func (s *session) tellOldNode(v *vault.Session) {
	replace := remedy.Command{"vault", "change", "--follow-network", "--phrase-file", "KIT"}.Step()
	former, known := setup.FormerSelves(s.plan.Home)
	c, answering := v.Replica.Charter(), setup.Answering(v)
	for _, p := range former {
		if slices.Contains(answering, p.Key) {
			continue
		}
		remove := remedy.Command{"network", "remove", p.Fingerprint()}.Step()
		if _, votes := c.Member(p.Key); votes && !c.Follows() {
			s.todo("old_node", "The old machine also ran a node of your vault. If that node is gone, "+
				"ask the operators to run the first command. Then run the second:", remove.String(), replace.String())
		} else {
			s.todo("old_node", "The old machine is still in the network"+prose.Mark(p.Operator, ", with its node")+
				". If it is gone, ask the operators to run:", remove.String())
		}
	}
	switch hasNode := participants.Closed(nodehost.DefaultDir()); {
	case known || hasNode:
	case len(answering) >= c.Operators():
		s.todo("old_node", "All operators of your vault answer. If the old machine ran a node that has not moved, tell them that it is gone.")
	default:
		s.todo("old_node", "If the old machine also ran a node that has not moved, that node is gone too, and every vault on it has a smaller margin. "+
			"Its saved keys bring it back, and no vault has to replace it:", remedy.Command{"node", "resume", "--saved-keys", "FILE"}.String())
		then, commands := "Then join:", []string{remedy.Command{"network", "join", "CODE", "--offer", "SIZE"}.String()}
		if !c.Follows() {
			then, commands = "Then join, and replace the node in your vault:", append(commands, replace.String())
		}
		s.todo("old_node", "Without saved keys, you must join anew. "+thisnode.CostOfJoining+" "+
			"Ask an operator for a new invitation, and have the operators remove the old machine. "+then, commands...)
	}
}
