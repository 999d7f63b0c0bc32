package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodehost"
	"holdfast/node/policy"
	"holdfast/node/relocate"
	"holdfast/p2p/network/pass"
)

// moveIn runs the step on the new machine.
func (m *moveFlags) moveIn(ctx context.Context, a *cli.App) error {
	isAdjusted := false
	adjust := func(c *nodeconfig.Config) error {
		isAdjusted = true
		if err := m.fitAddresses(a, c); err != nil {
			return err
		}
		return nodehost.HandOver(m.dir) // no sooner, because Open trusts the notes in a folder of root's
	}
	if err := relocate.Open(ctx, m.dir, adjust); err != nil {
		return err
	}
	if !isAdjusted {
		if err := m.checkSameAddresses(); err != nil {
			return err
		}
	}
	if err := policy.Resume(m.dir); err != nil {
		return err
	}
	m.unpackPass(a)
	result, verdict := moveMessage{Stage: "arrived", Dir: m.dir, Next: a.Sprintf("%v", remedy.Command{"node", "run"})}, "the node has moved here"
	if !m.noService {
		service, err := thisnode.StartService(ctx, a, m.dir)
		if err != nil {
			return fmt.Errorf("%s, but does not run: %w", verdict, err)
		}
		result.Next, verdict = a.Sprintf("%v", remedy.Command{"node", "doctor"}), verdict+", and runs as service "+service.Name
	}
	endStep(a, result, verdict,
		a.Sprintf("to check every byte of the shards on the new disks: %v", remedy.Command{"node", "scrub", "--now"}),
		"the old machine still has the node's keys; erase it once the node is healthy, and you have saved its operator key and vaults")
	return nil
}

// checkSameAddresses lets the step be repeated, and refuses addresses that the node did not get when it arrived.
func (m *moveFlags) checkSameAddresses() error {
	c, err := nodeconfig.ReadConfig(m.dir)
	if err != nil {
		return err
	}
	listen, err := thisnode.Multiaddrs(relocate.KeepHosts(m.listen, c.Listen))
	if err != nil {
		return err
	}
	refuse := func(key string, values []string) error {
		return exit.WithRemedy(fmt.Errorf("the node has already moved here, so --%s was not applied", key), exit.Usage,
			remedy.Stepf("set %s = %s in %s", key, tomlList(values), filepath.Join(m.dir, nodeconfig.ConfigName)),
			remedy.Stepf("restart it: %v", remedy.Command{"node", "restart"}).When("if the node runs"))
	}
	switch {
	case len(listen) > 0 && !slices.Equal(listen, c.Listen):
		return refuse("listen", listen)
	case m.setsAnnounce && !slices.Equal(m.announce, c.Announce):
		return refuse("announce", m.announce)
	}
	return nil
}

func tomlList(values []string) string {
	return strings.ReplaceAll(fmt.Sprintf("%q", values), `" "`, `", "`)
}

// unpackPass only warns, because the node runs without a pass.
func (m *moveFlags) unpackPass(a *cli.App) {
	h, err := cli.Home()
	if err != nil {
		return
	}
	switch network, err := (site.Site{Home: h.Dir, Dir: m.dir}).UnpackPass(); {
	case errors.Is(err, pass.ErrOtherPass):
		a.Say("%v, and keeps that place for its own vaults", err)
	case err != nil:
		a.Warn("this machine has not taken the old one's place in the network, which it needs to make a vault; fix the cause, and run this command again: %v", err)
	case network != "":
		a.Say("this machine now has the old one's place in network %s", network)
	}
}

// fitAddresses gives the node the addresses that were typed, or else keeps what works on this machine.
func (m *moveFlags) fitAddresses(a *cli.App, c *nodeconfig.Config) (err error) {
	if m.listen, err = thisnode.Multiaddrs(relocate.KeepHosts(m.listen, c.Listen)); err != nil {
		return err
	}
	before := c.Listen
	if c.Listen = m.listen; len(c.Listen) == 0 {
		if c.Listen = relocate.FitListen(before); len(c.Listen) == 0 {
			return exit.WithRemedy(errors.New("this machine cannot listen on "+strings.Join(before, ", ")), exit.Config,
				remedy.Stepf("name the address of this machine at which the other nodes should reach it: %v",
					remedy.Command{"node", "move", "--in", "--listen", "IP:PORT"}.WithIf(m.noService, "--no-service")))
		}
		if !slices.Equal(c.Listen, before) {
			a.Say("the node now listens on %s", strings.Join(c.Listen, ", "))
		}
	}
	if m.setsAnnounce {
		c.Announce = m.announce
	} else {
		thisnode.WarnOfOldAnnounce(a, *c)
	}
	thisnode.WarnOfOldHostName(a, *c)
	if err := c.Validate(); err != nil {
		return exit.UsageError(err)
	}
	if !slices.Equal(relocate.FitListen(m.listen), m.listen) {
		return exit.BadValuef("listen", "this machine cannot listen on %s", strings.Join(m.listen, ", "))
	}
	return nil
}
