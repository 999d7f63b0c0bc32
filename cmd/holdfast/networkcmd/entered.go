package networkcmd

import (
	"fmt"
	"strings"

	"holdfast/app/messages"
	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node/peers"
	"holdfast/node/wayin"
	"holdfast/p2p"
	"holdfast/p2p/network"
)

const createdKind, joinedKind = "network_created", "network_joined"

func printEntered(a *cli.App, kind string, e site.Entered, o *offerFlags) {
	a.Report(enteredMessageOf(kind, e, o), func() { printSummary(a, kind, e, o) })
	if !e.Self.Operator {
		return
	}
	switch size := prose.FormatSize(e.Config.Capacity); {
	case e.Config.Capacity == o.config.Capacity:
	case e.Again:
		a.Warn("the node exists, and goes on offering %s; to change that, set capacity in its node.toml", size)
	default:
		a.WarnAs(messages.WarnLittleRoom, "the disk of %s has no space for %s, so the node offers %s; to add a disk: %v",
			o.dir, o.size, size, remedy.Command{"node", "volume", "add", "PATH", "--size", "SIZE"})
	}
	if e.Running != nil {
		if advice := reachAdvice(*e.Running); !advice.IsZero() {
			a.WarnAs(messages.WarnNodeUnreached, "%v", advice)
		}
	}
	if (site.Site{Dir: o.dir}).KeysState() != site.KeysCurrent {
		a.Say("save the node's keys on a USB stick, so that it can be rebuilt if this machine is lost: %v", thisnode.HintSaveKeys())
	}
}

func printSummary(a *cli.App, kind string, e site.Entered, o *offerFlags) {
	verb := "joined"
	if kind == createdKind {
		verb = "created"
	}
	headline := fmt.Sprintf("%s network %s as %s %s", verb, e.List.Name(), roleOf(e.Self), e.Self.Name)
	if kind == joinedKind && e.Self.Operator {
		a.Printf("%s, server fingerprint %s\n", headline, site.Site{Dir: o.dir}.Server().Fingerprint())
		a.Printf("read out      that fingerprint when the other operators admit this server\n")
		a.Printf("listed as     %s (%s), which the owners of new vaults compare\n", e.Self.Name, e.Self.Fingerprint())
	} else {
		a.Printf("%s, fingerprint %s\n", headline, e.Self.Fingerprint())
	}
	if by, ok := e.List.Participant(e.Self.InvitedBy); ok {
		a.Printf("invited by    %s, fingerprint %s\n", by.Name, by.Fingerprint())
	}
	if !e.Self.Operator {
		a.Printf("may store     %s\n", quotaText(e.Self.Quota))
		return
	}
	a.Printf("offering      %s in %s\n", prose.FormatSize(e.Config.Capacity), cli.FileName(o.dir))
	if e.OperatorKey != "" {
		a.Printf("operator key  %s\n", cli.FileName(e.OperatorKey))
	}
	if o.service.Name != "" {
		a.Printf("service       %s (%s)\n", o.service.Name, o.service.Scheduler)
	}
	if e.Running != nil {
		a.PrintSentence("the node runs; " + reachVerdict(*e.Running))
	} else if o.noService {
		a.Printf("the node is not started\n")
	}
}

func enteredMessageOf(kind string, e site.Entered, o *offerFlags) messages.Entered {
	by, _ := e.List.Participant(e.Self.InvitedBy)
	m := messages.Entered{
		Type: kind, Network: e.List.Name(), ID: e.List.ID().String(), Name: e.Self.Name, Fingerprint: e.Self.Fingerprint(),
		Role: roleOf(e.Self), Quota: e.Self.Quota, InvitedBy: inviterJSON(by),
	}
	if e.Self.Operator {
		m.Node = &messages.EnteredNode{Dir: o.dir, Offered: e.Config.Capacity, OperatorKey: e.OperatorKey, Service: o.service.Name, Running: e.Running != nil}
		m.Node.Fingerprint = site.Site{Dir: o.dir}.Server().Fingerprint()
	}
	if e.Running != nil {
		m.Node.Reach, m.Node.Relays = e.Running.State, relaysOf(*e.Running)
	}
	return m
}

// startFirst is the step before any other while the node does not run.
func startFirst(e site.Entered) remedy.Remedy {
	return remedy.Stepf("start the node with %v; then ", remedy.Command{"node", "run"}).OnlyIf(e.Self.Operator && e.Running == nil)
}

func relaysOf(r site.Reach) (names []string) {
	for _, relay := range r.Relays {
		names = append(names, relay.Operator)
	}
	return names
}

func reachVerdict(r site.Reach) string {
	switch state := wayin.State(r.State); {
	case state == wayin.Open:
		return "others reach it directly"
	case state == wayin.Relayed:
		return "others reach it through " + strings.Join(relaysOf(r), " and ")
	case state == wayin.Partly:
		return fmt.Sprintf("only %d of %d other nodes reach it", r.Reached, r.Asked)
	case state == wayin.Shut:
		return "others cannot reach it, so it gets no data"
	case r.Alone:
		return "whether others reach it shows when a second node joins"
	}
	return "no other node has tried to reach it yet"
}

// reachAdvice is empty if there is nothing to do.
func reachAdvice(r site.Reach) remedy.Remedy {
	port := "the node's port"
	if ports, _ := p2p.ListenPorts(peers.BareAddrs(r.Addrs)); len(ports) > 0 {
		port = fmt.Sprintf("TCP port %d", ports[0])
	}
	switch state, scope := wayin.State(r.State), site.ScopeOf(r.Addrs); {
	case state == wayin.Open, state == wayin.Relayed:
		return remedy.Remedy{}
	case scope == site.Machine:
		return remedy.Stepf("the node listens only on loopback, so no other machine can reach it; set listen = [\"/ip4/0.0.0.0/tcp/4710\"] in node.toml, and restart it")
	case r.Alone && scope == site.Local:
		return remedy.Stepf("this machine seems to be behind a router (NAT), and the first node needs an open port: unless all participants share this local network or a VPN, forward %s to this machine, set announce in node.toml to the router's public address, and restart the node",
			port)
	case r.Alone:
		return remedy.Remedy{}
	case state == wayin.Unknown:
		return remedy.Stepf("the other nodes do not answer yet; %v looks for the cause", remedy.Command{"node", "doctor"})
	}
	return remedy.Stepf("open %s in the firewall and forward it in the router, or ask an operator with an open port to keep its node running as a relay; %v tries again",
		port, remedy.Command{"node", "doctor"})
}

func roleOf(p network.Participant) string {
	if p.Operator {
		return "operator"
	}
	return "merchant"
}

func quotaText(quota int64) string {
	if quota == 0 {
		return "any amount"
	}
	return prose.FormatSize(quota) + " on each node"
}
