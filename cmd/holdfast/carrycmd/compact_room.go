package carrycmd

import (
	"context"
	"fmt"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/carry/compact"
	"holdfast/vault/status"
)

// explainNoRoom is for a plan of which nothing fits.
func explainNoRoom(ctx context.Context, a *cli.App, s *vault.Session, later compact.Later, apply bool) error {
	why, next := waysToRoom(s, later)
	err := fmt.Errorf("nothing can be repacked now, because %s; repacking would free about %s", why, prose.FormatSize(later.Freed))
	if trash := s.Requests.Trash().List(ctx); len(trash) > 0 && !trash[0].Unknown {
		a.Say("%v; the trash gives space back after %s, so run the same command again then", err, typed.FormatTime(trash[0].Until))
		return nil
	}
	if apply {
		return exit.WithRemedy(err, exit.Full, next...)
	}
	a.Say("%v; %v", err, next)
	return nil
}

func waysToRoom(s *vault.Session, later compact.Later) (why string, _ remedy.Plan) {
	const unless = "unless a recent deletion is about to free space, "
	switch {
	case later.Quota:
		return "this device's quota leaves too little space", remedy.Plan{health.NextForRoom(status.Capacity{Quota: true})[0].After(unless)}
	case later.FitsKept:
		return "the nodes keep their last free space for others", remedy.Plan{{
			Kind: situation.AllowVault, Command: remedy.Command{"node", "allow", s.Replica.Vault().String()},
			Text: unless + "ask the operators to let this vault use that space",
		}, situation.MoreSpace(situation.AskForSpace, "or ask them for more space", "SIZE")}
	}
	more := situation.MoreSpace(situation.AskForSpace, unless+"ask the operators for a larger quota or more space", "SIZE")
	return "the nodes have too little free space for this vault", remedy.Plan{more}
}
