package access

import (
	"context"
	"errors"
	"strings"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/visible"
	"holdfast/node/nodehost"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

// MeetBootstrap gives the addresses of --bootstrap to the vault of a name, if this machine has one already. Only rival
// chains stop the command: the vault's other nodes may still answer.
func MeetBootstrap(ctx context.Context, a *cli.App, h local.Home, name string, addrs []string) error {
	if name == "" || len(addrs) == 0 || !h.Taken(name) {
		return nil
	}
	here := site.Site{Home: h.Dir, Dir: nodehost.DefaultDir()}
	met, err := here.Meet(ctx, site.Vaults{Home: h, Options: a.Options()}, name, addrs)
	switch {
	case errors.Is(err, lookup.ErrTwoChains):
		return err
	case err != nil:
		a.Warn("the address of --bootstrap is not saved: %v", err)
	case len(met) > 0:
		a.Say("found %s; vault %s on this machine now uses that address", visible.Name(strings.Join(met, ", ")), name)
	}
	return context.Cause(ctx)
}
