package networkcmd

import (
	"context"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/node"
	"holdfast/p2p/network"
)

// withdrawalMessage is printed by network invite --withdraw.
type withdrawalMessage struct {
	Name      string `json:"name"`      // of the invited participant
	Withdrawn int    `json:"withdrawn"` // invitations
}

func (withdrawalMessage) MessageType() string { return "network_withdrawal" }

func withdrawInvitations(ctx context.Context, a *cli.App, dir, name string) error {
	name = typed.Name(name)
	if err := network.CheckName(name); err != nil {
		return err
	}
	s, err := speakerOf(ctx, dir)
	if err != nil {
		return err
	}
	w, err := node.WithdrawInvitations(ctx, s.Dir, name)
	if err != nil {
		return orderRefused(s, err)
	}
	a.Reportf(withdrawalMessage{name, w.Count}, "withdrew %s for %s\n", prose.Plural(w.Count, "invitation"), name)
	for _, p := range w.SameName {
		a.Warn("%s takes part already, by another invitation; to vote for its removal, run: %v", p.Name, remedy.Command{"network", "remove", p.Fingerprint()})
	}
	return nil
}
