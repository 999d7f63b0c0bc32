package friendcmd

import (
	"cmp"
	"context"
	"net/netip"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/offsite/friend"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/reach"
)

func (k *keeping) changesReach() bool { return k.has("listen", "announce", "host-name", "router") }

// saveReach changes what the flags name. A port stays unless another is given, and a new address chooses the router anew.
func (k *keeping) saveReach() error {
	listen, err := reach.ParseListen(k.listen)
	if err != nil {
		return exit.BadValue("listen", err)
	}
	var announce []reach.Endpoint
	for _, text := range k.announce {
		at, err := reach.ParseEndpoint(text)
		if err != nil {
			return exit.BadValue("announce", err)
		}
		announce = append(announce, at)
	}
	return k.home.SetReach(func(c *reach.Config) {
		leavesLoopback := k.has("listen") && c.Listen.Addr().IsLoopback() != listen.Addr().IsLoopback()
		if k.has("router", "announce") || leavesLoopback {
			c.Router = k.router
		}
		if k.has("listen") {
			c.Listen = netip.AddrPortFrom(listen.Addr(), cmp.Or(listen.Port(), c.Listen.Port()))
		}
		if k.has("announce") {
			c.Announce = announce
		}
		if k.has("host-name") {
			c.HostName = typed.Plain(k.hostName)
		}
	})
}

// changeReach has a running service listen anew. If that is all to do, it prints the lines that tell the owners.
func (k *keeping) changeReach(ctx context.Context, isAll bool) error {
	all, meant, err := k.spaces()
	if err != nil {
		return err
	}
	if len(all) == 0 && !k.serve {
		return friend.ErrUnused
	}
	if err := k.saveReach(); err != nil || k.serve {
		return err
	}
	if _, runs := k.home.Service(); runs {
		if err := k.awaitListening(ctx); err != nil {
			return err
		}
	}
	if isAll && len(meant) == 1 {
		return k.printLine(ctx, meant[0], invitation.KeepAddress)
	}
	if isAll {
		k.Say("next, for each of %s: %v", namesOf(all), remedy.Command{"offsite", "keep", "--name", "NAME", "--address-line"})
	}
	return nil
}
