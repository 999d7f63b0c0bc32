package fromcopy

import (
	"context"
	"fmt"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/offsite"
	"holdfast/offsite/remote"
	"holdfast/p2p/reach"
)

// This file holds how a machine that a friend does not know yet gets his call.

// callLineMessage is printed by offsite add, and by a recovery, if a friend's machine has neither answered nor called.
type callLineMessage struct {
	Line   string `json:"line"`   // for his holdfast offsite keep --call
	Public bool   `json:"public"` // this machine seems to be reachable from the internet
}

func (callLineMessage) MessageType() string { return "offsite_call_line" }

// PrintCallLine prints the line alone on standard output.
func PrintCallLine(a *cli.App, offer remote.CallOffer) {
	a.Reportf(callLineMessage{offer.Line, offer.Found.Scope == reach.Public}, "%s\n", offer.Line)
}

// readCallAt takes the value of --call-at. An address without calls then waits for one at that port.
// A new machine does not try to listen on the lost one's IP address.
func (c *Copy) readCallAt(text string) error {
	if calls, isCalled := c.Address.Calls(); isCalled && !keptKey(c.Address).IsComplete() {
		c.Address = c.Address.WithCalls(calls.Here())
	}
	if text == "" {
		return nil
	}
	at, err := reach.ParseEndpoint(text)
	if err != nil {
		return exit.BadValue("call-at", err)
	}
	if !c.Address.IsFriend() {
		return exit.Usagef("--call-at is for a copy at a friend")
	}
	c.callAt = []reach.Endpoint{at}
	if _, isCalled := c.Address.Calls(); !isCalled {
		c.Address = c.Address.WithCalls(reach.Config{Listen: at.Listen()})
	}
	return nil
}

// offerCalls prints the line that has a friend call this machine, if a copy has failed to open for want of his call.
// It leaves the failure as it is on the machine that he calls already.
func (c *Copy) offerCalls(ctx context.Context, failure error) error {
	_, isCalled := c.Address.Calls()
	isKnown := keptKey(c.Address).IsComplete() && len(c.callAt) == 0
	if !isCalled || isKnown || !offsite.IsAway(failure) {
		return failure
	}
	offer, err := remote.OfferCalls(ctx, c.Address, reach.Config{Announce: c.callAt}, nil)
	if err != nil {
		return failure
	}
	PrintCallLine(c.app, offer)
	hint := remedy.Stepf("ask the friend to switch the machine on, and send him the printed line for %v; then run the same command again",
		remedy.Command{"offsite", "keep", "--call", "LINE"})
	if offer.Found.Scope != reach.Public {
		calls, _ := offer.Address.Calls()
		hint = remedy.Stepf("%v; unless you share a network, first forward TCP port %d at your router, and add --call-at HOST:PORT", hint, calls.Listen.Port())
	}
	return exit.WithRemedy(fmt.Errorf("%s: %w", PlaceOf(c.Address), failure), exit.Network, remedy.Stepf("%v; or give the folder on his disk, carried over", hint))
}

// ReadingOptions are those with which a command reads a copy. It finds a friend wherever this machine's runs do.
func ReadingOptions(a *cli.App) remote.Options {
	h, _ := cli.Home() // a machine without a home has heard of no address
	return remote.Options{Say: a.Options().Warn, Home: h.Dir}
}
