package offsitecmd

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/health"
	"holdfast/internal/remedy"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/p2p/reach"
)

// This file holds the part of offsite add that pairs with a friend.

// callFlags say where a friend who cannot be dialled calls this machine.
type callFlags struct{ listen, announce, hostName, router string }

func (f *callFlags) define(c *cobra.Command) {
	const when = "for a friend who must call: "
	c.Flags().StringVar(&f.listen, "listen", "", when+"the `port`, or IP:PORT, on which a run waits")
	c.Flags().StringVar(&f.announce, "announce", "", when+"the `HOST:PORT` that you have forwarded to that port")
	c.Flags().StringVar(&f.hostName, "host-name", "", when+"a `name` that follows this machine's public address")
	c.Flags().StringVar(&f.router, "router", "", when+"auto, off, or the `address` of the router that opens the port (default: auto)")
}

func (f callFlags) config(friend remote.Address) (c reach.Config, err error) {
	c.HostName, c.Router = f.hostName, f.router
	if at, _ := netip.ParseAddrPort(friend.Host()); f.listen == "" && at.Addr().IsLoopback() { // he is on this machine
		f.listen = at.Addr().String()
	}
	if c.Listen, err = reach.ParseListen(f.listen); err != nil {
		return c, exit.BadValue("listen", err)
	}
	if f.announce == "" {
		return c, nil
	}
	announced, err := reach.ParseEndpoint(f.announce)
	if err != nil {
		return c, exit.BadValue("announce", err)
	}
	c.Announce = []reach.Endpoint{announced}
	return c, nil
}

// completeFriend finds the line for a friend's address, and what this machine knows of him.
func (a *adding) completeFriend(ctx context.Context, c offsite.Config, wanted *offsite.Addition) (err error) {
	known, _ := c.Book().List() // Try does without those that cannot be read
	i := slices.IndexFunc(known, func(r destination.Record) bool { return r.Address.SamePlace(wanted.Address) })
	switch {
	case a.KeyFile != "":
		wanted.Line, err = fromcopy.LineFor(wanted.Address, a.KeyFile, a.In)
	case wanted.Line.Text == "" && i < 0 && a.CanAsk():
		wanted.Line, err = a.askLine(ctx, wanted.Address)
	}
	if err != nil {
		return exit.WithRemedy(err, exit.Usage, health.NextForFriendLine())
	}
	if wanted.Line.Reads() {
		return exit.WithRemedy(errors.New("that line only lets a copy be read"), exit.Usage, health.NextForFriendLine())
	}
	if wanted.Line.Text != "" { // it has his newest address
		wanted.Address = wanted.Line.Address
	}
	if i >= 0 && wanted.Line.Text != "" {
		if calls, isCalled := known[i].Address.Calls(); isCalled {
			wanted.Address = wanted.Address.WithCalls(calls)
		}
	}
	return nil
}

func (a *adding) askLine(ctx context.Context, at remote.Address) (offsite.Line, error) {
	text, err := a.AskLine(ctx, "your friend's line, from holdfast offsite keep --new-line:")
	if err != nil {
		return offsite.Line{}, err
	}
	return fromcopy.LineFor(at, text, a.In)
}

// pair dials the friend, and otherwise waits a moment for his call.
func (a *adding) pair(ctx context.Context, c offsite.Config, wanted offsite.Addition) (*offsite.Trial, error) {
	if a.calls == (callFlags{}) {
		if trial, err := offsite.Try(ctx, c, wanted); !offsite.IsAway(err) {
			return trial, err
		}
	}
	config, err := a.calls.config(wanted.Address)
	if err != nil {
		return nil, err
	}
	offer, err := remote.OfferCalls(ctx, wanted.Address, config, allAddresses(c))
	if err != nil {
		return nil, exit.WithHint(fmt.Errorf("your friend's machine was not reached, and this one cannot wait for its call: %w", err), exit.Network, hintNeither)
	}
	a.Say("waiting a moment for a call from your friend's machine")
	wanted.Address, wanted.Called = offer.Address, true
	trial, err := offsite.Try(ctx, c, wanted)
	if offsite.IsAway(err) {
		return nil, a.offerCalls(offer, err)
	}
	if err == nil && config.HostName != "" { // he may still be calling the address of an earlier line
		a.Say("unless he has it, send your friend this line with the host name, for %v:", remedy.Command{"offsite", "keep", "--call", "LINE"})
		a.Say("%s", offer.Line)
	}
	return trial, err
}

// allAddresses returns the addresses of every vault's copies, since each friend who calls needs a separate port.
func allAddresses(c offsite.Config) (all []remote.Address) {
	for _, r := range destination.KnownIn(c.Home) {
		all = append(all, r.Address)
	}
	return all
}

const hintNeither = "one of you must forward a TCP port at the router, and name it with --announce HOST:PORT; or both join one VPN, such as WireGuard or Tailscale"

// offerCalls prints the line alone on standard output, and returns the failure of the command.
func (a *adding) offerCalls(offer remote.CallOffer, failure error) error {
	isPublic := offer.Found.Scope == reach.Public
	fromcopy.PrintCallLine(a.App, offer)
	hint := remedy.Stepf("run this command again when it is on. If it cannot be dialled, it can call this machine: send your friend the printed line for %v, and then run this command again",
		remedy.Command{"offsite", "keep", "--call", "LINE"}).When("if it is off")
	if !isPublic {
		hint = remedy.Stepf("%v. But this machine has no open port on the internet either. Unless you share a network, %s", hint, hintNeither)
	}
	return exit.WithRemedy(fmt.Errorf("nothing was changed: %w", failure), exit.Network, hint)
}

// describeFriend says what the copy depends on. Space is zero in a dry run.
func (a *adding) describeFriend(ctx context.Context, c offsite.Config, space remote.SpaceState) {
	a.paragraph("Your friend cannot read the copy. His machine locks it, so root on this one cannot destroy it for at least 60 days. " +
		"That holds only if this machine can neither log in there nor write to that disk.")
	need, err := offsite.Estimate(ctx, c)
	if err != nil {
		return
	}
	a.describeRoom(need, space)
}

// tellCalls says what a recovery needs where only this machine can be dialled, and leads to a host name.
func (a *adding) tellCalls(at remote.Address) {
	if at.MayChange() {
		a.paragraph(a.Sprintf("His address is %s, which can change at home; %v.", at.Host(), health.HintFriendHostName()))
	}
	if calls, isCalled := at.Calls(); isCalled {
		a.paragraph(fmt.Sprintf("His machine calls this one, on TCP port %d. So a recovery needs a machine with that port open, "+
			"or his disk carried over. If this address can change, run this command again with --host-name NAME.", calls.Listen.Port()))
	}
}

// explainFriend is explain for a friend. It returns nil for a failure that has no words of its own there.
func explainFriend(err error, at remote.Address) error {
	if !at.IsFriend() {
		return nil
	}
	gone := health.NextForFriendGone(destination.Record{Settings: destination.Settings{ID: offsite.IDOf(at)}})
	switch {
	case errors.Is(err, remote.ErrRefused):
		return exit.WithRemedy(err, exit.NoRight, health.NextForFriendLine())
	case errors.Is(err, remote.ErrNoCredentials), errors.Is(err, offsite.ErrNoLine):
		return exit.WithRemedy(err, exit.Config, health.NextForFriendLine())
	case errors.Is(err, remote.ErrNoBucket), errors.Is(err, remote.ErrNotice), remote.IsDiskless(err):
		return exit.WithRemedy(err, exit.Config, gone...)
	case errors.Is(err, remote.ErrClock):
		return exit.WithRemedy(err, exit.Clock, health.NextForFriendClock())
	case offsite.IsAway(err):
		return exit.WithRemedy(err, exit.Network, health.NextForFriendAway(at, fromcopy.Known().At(at).Argument())...)
	case errors.Is(err, remote.ErrAnswer), remote.IsAnswered(err):
		return exit.WithRemedy(err, exit.Failed, remedy.Stepf("ask your friend what %v shows, and to look at its log", remedy.Command{"offsite", "keep"}))
	}
	return nil
}
