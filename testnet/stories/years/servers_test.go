//go:build slow

package years

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/node/relocate"
)

// This file holds a network that people make with the commands. The test stands in for each machine's service manager.

// server is a node, on the machine that it has now.
type server struct {
	name, operator string
	machine        string
	key            string // the node's
	saved          string // the file with the saved keys; empty if there is none

	node *node.Node // nil unless it runs
	stop func()

	leaving bool
	forgot  bool // it has lost its votes, and the owner has not renewed them
	gone    bool // for good
}

func (s *server) dir() string { return nodeDirOf(s.machine) }

func nodeDirOf(machine string) string { return filepath.Join(machine, "home", "node") }

// network is a world whose machines are replaced.
type network struct {
	*world
	layout
	facts

	servers []*server
	subnet  string            // of loopback, so that the address of a dead machine leads to no other program
	hosts   map[string]string // the address of each machine
	current *replacement      // nil between two
	past    []*replacement

	status   result   // the owner's last one; empty if a person has acted since
	acted    bool     // a person has typed something since this morning
	tally    *tally   // of the step that a person takes now
	requests []string // that the owner has made
}

func newNetwork(w *world, l layout) *network {
	n := &network{
		world: w, layout: l, facts: facts{released: map[string]bool{}},
		subnet: fmt.Sprintf("127.%d.%d.", 1+rand.IntN(250), rand.IntN(250)), hosts: map[string]string{}, tally: &tally{},
	}
	w.nodes = n
	w.t.Cleanup(func() {
		w.stopGateway()
		for _, s := range n.up() {
			n.stopNode(s)
		}
	})
	for _, name := range l.first {
		n.addServer(name, name)
	}
	return n
}

// up returns the servers whose nodes run.
func (n *network) up() []*server {
	return slices.DeleteFunc(slices.Clone(n.servers), func(s *server) bool { return s.node == nil })
}

func (n *network) server(name string) *server {
	return n.servers[slices.IndexFunc(n.servers, func(s *server) bool { return s.name == name })]
}

func (n *network) Names() (names []string) {
	for _, s := range n.up() {
		names = append(names, s.name)
	}
	return names
}

func (n *network) Bootstrap() (addrs []string) {
	for _, s := range n.up() {
		addrs = append(addrs, must(node.Ask(n.ctx, s.dir())).Addrs[0])
	}
	return addrs
}

func (n *network) NodeDir(name string) string { return n.server(name).dir() }

func (n *network) Written() (total int64) {
	for _, s := range n.up() {
		total += s.node.Written()
	}
	return total
}

func (n *network) admit(machine string) {
	n.do(machine, "network", "join", n.invitation("office", "--merchant"))
}

// invitation is made by the oldest server that stays.
func (n *network) invitation(name string, flags ...string) string {
	inviter := n.up()[slices.IndexFunc(n.up(), func(s *server) bool { return !s.leaving })]
	return strings.TrimSpace(n.do(inviter.machine, append([]string{"network", "invite", name}, flags...)...).out)
}

// buyMachine returns an empty machine with an address of its own.
func (n *network) buyMachine(name string) string {
	machine := n.fresh(name)
	check(os.MkdirAll(filepath.Join(machine, "home"), 0o700))
	l := must(new(net.ListenConfig).Listen(n.ctx, "tcp4", fmt.Sprint(n.subnet, len(n.hosts)+1, ":0")))
	host, port, err := net.SplitHostPort(l.Addr().String())
	check(err, l.Close())
	n.hosts[machine] = "/ip4/" + host + "/tcp/" + port
	return machine
}

// addServer has a new machine join the network, or found it. Its operator may have other servers.
func (n *network) addServer(name, operatorName string) *server {
	s := &server{name: name, operator: operatorName, machine: n.buyMachine(name)}
	args := []string{"network", "create", "high-street", "--name", operatorName}
	if len(n.servers) > 0 {
		args = []string{"network", "join", n.invitation(operatorName)}
	}
	if name != operatorName {
		args = append(args, "--operator", n.server(operatorName).saved)
	}
	n.do(s.machine, append(args, "--offer", "1GB", "--listen", n.hosts[s.machine], "--router", "off", "--no-service")...)
	c := must(nodeconfig.ReadConfig(s.dir()))
	c.Notify.Webhook = n.routes.URL + "/" + operator + "?" + name
	c.DeletionBudget = 1 << 30 // one round erases for a quarter
	check(nodeconfig.WriteConfig(s.dir(), c))
	n.servers = append(n.servers, s)
	n.startNode(s)
	s.key = must(node.Ask(n.ctx, s.dir())).Node
	n.saveKeys(s)
	return s
}

// saveKeys writes the file for a stick. It is no part of a replacement's effort.
func (n *network) saveKeys(s *server) {
	if !n.savesKeys {
		return
	}
	saved, typed := n.fresh("keys"), n.typed
	args := []string{"node", "save-keys", saved}
	if earlier := n.server(s.operator).saved; earlier != "" {
		args = append(args, "--operator", earlier)
	}
	n.do(s.machine, args...)
	s.saved, n.typed = saved, typed
}

// startNode returns when the node knows the others that run.
func (n *network) startNode(s *server) {
	o := node.Options{Now: n.now, Home: filepath.Join(s.machine, "home"), Log: nodeLog(n.world)}
	started := must(node.Open(n.ctx, s.dir(), o))
	ctx, cancel := relocate.UntilAsked(context.WithoutCancel(n.ctx), s.dir())
	ended := make(chan error, 1)
	go func() { ended <- started.Run(ctx) }()
	s.node, s.stop = started, func() { cancel(); check(<-ended) }
	n.awaitPeers(s)
	n.call([]string{"exchange the list of participants"})
}

func (n *network) stopNode(s *server) {
	if s.node != nil {
		s.stop()
		s.node = nil
	}
}

// scrap ends a server's machine, with all that it stores.
func (n *network) scrap(s *server) {
	n.stopNode(s)
	check(os.RemoveAll(s.machine))
}

// awaitPeers outlasts the minute between two dials of a dead node. A founder's saved keys may name no other node, so
// the others have to find it.
func (n *network) awaitPeers(s *server) {
	tick, limit := time.NewTicker(20*time.Millisecond), time.After(2*time.Minute)
	defer tick.Stop()
	for {
		status, err := node.Ask(n.ctx, s.dir())
		if err == nil && status.Peers >= len(n.up())-1 {
			return
		}
		select {
		case <-tick.C:
		case <-limit:
			panic(fmt.Errorf("%s finds only %d other nodes: %s", s.name, status.Peers, n.run(s.machine, "node", "doctor")))
		}
	}
}
