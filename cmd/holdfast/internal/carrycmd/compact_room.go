package carrycmd

import (
	"context"
	"fmt"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/format/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/vault/situation"
	"holdfast/vault"
	"holdfast/vault/compact"
)

// explainNoRoom is for a plan of which nothing fits beside the room that the nodes keep for others.
func explainNoRoom(ctx context.Context, a *cli.App, s *vault.Session, later compact.Later, apply bool) error {
	err := fmt.Errorf("nothing can be repacked now, because the nodes keep their last room for others; repacking would free about %s", prose.FormatSize(later.Freed))
	if trash := s.Requests.Trash().List(ctx); len(trash) > 0 && !trash[0].Unknown {
		a.Say("%v; the trash gives space back after %s, so run the same command again then", err, typed.FormatTime(trash[0].Until))
		return nil
	}
	next := remedy.Plan{
		{
			Kind: situation.AllowVault, Command: remedy.Command{"node", "allow", s.Vault().String()},
			Text: "unless a recent deletion is about to free space, ask the operators to let this vault use that room",
		},
		{Kind: exit.AskForSpace, Text: "or ask them for another disk", Command: remedy.Command{"node", "volume", "add", "DIR", "--size", "SIZE"}},
	}
	if apply {
		return exit.WithRemedy(err, exit.Full, next...)
	}
	a.Say("%v; %v", err, next)
	return nil
}
