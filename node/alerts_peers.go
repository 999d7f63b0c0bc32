package node

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/remedy"
	"holdfast/p2p"
	"holdfast/p2p/network"
)

// This file holds when an operator is told that the other nodes do not answer, or refuse this one.

// hintCutOff is for a node without a bootstrap address. The others may be behind routers, and only they can connect.
func hintCutOff() remedy.Remedy {
	return remedy.Stepf("check this machine's network connection, and whether the other nodes run; if this machine has a new address, send the others the line that %v prints: they paste it into %v",
		remedy.Command{"node", "address", "--dir", "DIR"}, remedy.Command{"network", "mend"})
}

// othersBootstrap returns the bootstrap addresses without the node's own.
func (n *Node) othersBootstrap() []string {
	own := "/" + p2p.PeerID(n.keys.Cert.Node)
	return slices.DeleteFunc(slices.Clone(n.config.Bootstrap), func(addr string) bool { return strings.HasSuffix(addr, own) })
}

// expectsOthers is false only for a network's first node before a second one has joined. A restart does not change it.
func (n *Node) expectsOthers(s Status) bool {
	if len(n.othersBootstrap()) > 0 || len(s.Vaults) > 0 || n.hadContacts || n.host != nil && len(n.host.Known()) > 0 {
		return true
	}
	if n.keeper == nil {
		return false
	}
	list := n.keeper.List()
	return list != nil && slices.ContainsFunc(list.Operators(), func(p network.Participant) bool { return p.Key != n.keys.Cert.Operator })
}

// lonely returns the alert of a node that has missed all others for aloneFor.
func (n *Node) lonely(s Status) []Alert {
	now := n.now()
	if min(n.alarms.timeAlone(s.Peers == 0 && n.expectsOthers(s), now), now.Sub(s.Started)) < aloneFor {
		return nil
	}
	hint := hintCutOff()
	if len(n.othersBootstrap()) > 0 {
		hint = remedy.Stepf("run %v to find the cause; if the others have new addresses, run \"node address\" on one of them, and paste its line into %v",
			remedy.Command{"node", "doctor", "--dir", "DIR"}, remedy.Command{"network", "mend", "--dir", "DIR"})
	}
	return []Alert{{Severity: Critical, Category: "network", Text: "no other node answers", Remedy: hint}}
}

// timeAlone notes whether the node is alone, and returns how long ago it last was not.
func (a *alarms) timeAlone(alone bool, now time.Time) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !alone {
		a.notAlone = now
	}
	return now.Sub(a.notAlone)
}

// ofNetwork prefers a refusal to the alert of being alone, because it is the cause.
func ofNetwork(s Status, lonely []Alert) []Alert {
	if s.refusals <= s.Peers {
		return lonely
	}
	why := causeOfRefusal(s.refusal)
	return []Alert{{
		Severity: Critical, Category: "network", Remedy: why.hint, Detail: s.refusal,
		Text: fmt.Sprintf("%d of %d other nodes refuse this one: %s", s.refusals, s.refusals+s.Peers, why.text),
		wait: settleTime, // a newcomer is refused until the list of participants has reached the others
	}}
}
