package networkcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodehost"
	"holdfast/node/ownstore"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/reach"
	"holdfast/store/seats"
)

// speakerOf is siteOf for a command that needs a running node. On a machine with a store, and with no other node, that
// is one of its seats.
func speakerOf(ctx context.Context, dir string) (site.Site, error) {
	s, err := siteOf(dir)
	if err != nil {
		return s, err
	}
	l, none := seats.Load(s.Home)
	if none != nil {
		return s, nil
	}
	if _, err := nodeconfig.ReadConfig(dir); errors.Is(err, nodeconfig.ErrNoNode) && nodehost.IsDefault(dir) {
		if seat, found := ownstore.Speaker(l); found {
			s.Dir = seat
		}
	}
	return s, thisstore.Start(ctx)
}

// opening says how an invitation opens a store to other machines.
type opening struct{ listen, router string }

func (o *opening) flags(c *cobra.Command) {
	c.Flags().StringVar(&o.listen, "listen", "", "for a store of your own: the `IP` address at which it listens from now on (default: all)")
	c.Flags().StringVar(&o.router, "router", "", "for a store of your own: auto asks the router to forward its ports, and off ends that")
}

// over returns what a store has after the flags.
func (o opening) over(l seats.Layout) (opening, error) {
	next := opening{cmp.Or(o.listen, l.Listen, ownstore.Everywhere), cmp.Or(o.router, l.Router)}
	if o.listen != "" {
		ip, err := storeIP(o.listen)
		if err != nil {
			return next, err
		}
		next.listen = ip.String()
	}
	if next.router == "off" || next.router == "" {
		return opening{listen: next.listen}, nil
	}
	if err := p2p.CheckRouter(next.router); err != nil {
		return next, exit.BadValue("router", err)
	}
	return next, nil
}

// storeIP takes the forms of any --listen, but only with port 0 or without a port: a store keeps its ports.
func storeIP(text string) (netip.Addr, error) {
	at, err := reach.ParseListen(text)
	if err != nil { // a multiaddr may end after its IP address
		at, err = reach.ParseListen(text + "/tcp/0")
	}
	if err != nil {
		return netip.Addr{}, exit.BadValue("listen", fmt.Errorf("%q is not an IP address, such as 192.168.1.5", text))
	}
	if at.Port() != 0 {
		return netip.Addr{}, exit.WithHint(fmt.Errorf("--listen: %q has a port, but a store keeps the ports that it has", text), exit.Usage,
			"run the same command with --listen "+at.Addr().String())
	}
	return at.Addr(), nil
}

// SPEC: The seats listen on loopback until the owner invites someone.
func (o opening) apply(ctx context.Context, a *cli.App) error {
	store, err := thisstore.Of(a)
	if err != nil {
		return err
	}
	l, none := store.Layout()
	if none != nil && o != (opening{}) {
		return exit.Usagef("--listen and --router are only for a store of your own; a node has them in node.toml")
	} else if none != nil {
		return nil
	}
	next, err := o.over(l)
	if err != nil || next == (opening{l.Listen, l.Router}) {
		return err
	}
	if err := store.Open(ctx, next.listen, next.router); err != nil {
		return thisstore.Explain(fmt.Errorf("open the store to other machines: %w", err))
	}
	var ports []string
	for _, seat := range l.Active() {
		ports = append(ports, strconv.Itoa(seat.Port))
	}
	a.Say("the store now listens on %s, at the TCP ports %s", next.listen, strings.Join(ports, ", "))
	return nil
}

// warnOfStoreScope reports whether the inviter is a seat. Its addresses are set by flags, and not in node.toml.
func warnOfStoreScope(a *cli.App, s site.Site, scope site.Scope) bool {
	if _, none := seats.Load(s.Home); none != nil {
		return false
	}
	switch scope {
	case site.Machine:
		a.WarnAs(messages.WarnOnlyThisMachine, "the invitation works only on this machine; connect it to a network, and invite again with --listen %s", ownstore.Everywhere)
	case site.Local:
		a.WarnAs(messages.WarnOnlyLocalNetwork, "the invitation works only in this local network or VPN; for others, invite again with --router auto")
	}
	return scope != site.Internet
}

// isLoneStore reports whether this machine has a store that no other operator has joined yet.
func isLoneStore(s site.Site) bool {
	if _, none := seats.Load(s.Home); none != nil {
		return false
	}
	n, err := pass.Open(s.Home)
	return err != nil || n.List == nil || !slices.ContainsFunc(n.List.Operators(), func(p network.Participant) bool { return !seats.IsName(p.Name) })
}
