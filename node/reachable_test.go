package node

import (
	"errors"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/wayin"
	"holdfast/p2p"
)

// shutNode makes a node's folder. Others find nobody where the node says that it is, as if its
// router let nobody in; it reaches them all the same.
func shutNode(t *testing.T, operator string, bootstrap ...string) string {
	t.Helper()
	dir := newNode(t, operator, bootstrap...)
	free, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer free.Close()
	c, err := nodeconfig.ReadConfig(dir)
	must(t, err)
	_, port, err := net.SplitHostPort(free.Addr().String())
	must(t, err)
	c.Announce = []string{"/ip4/127.0.0.1/tcp/" + port}
	must(t, nodeconfig.WriteConfig(dir, c))
	return dir
}

// A node that nobody can dial says so wherever its operator looks, and offers nothing. Others
// are connected to it, and believe none of it: it gets no shards, and audits find it silent.
func TestNodeThatNobodyCanDial(t *testing.T) {
	first := start(t, newNode(t, "one"), ledgertest.Start)
	open := start(t, newNode(t, "two", first.host.Addrs()...), ledgertest.Start)
	shut := start(t, shutNode(t, "three", first.host.Addrs()...), ledgertest.Start)
	nodetest.Until(t, "all know each other", func() bool {
		a, _ := first.neighbours.Seen()
		b, _ := shut.neighbours.Seen()
		return a == 2 && b == 2
	})
	for _, n := range []*live{open, shut} {
		n.wayIn.Ask(t.Context())
	}
	if s := open.Status(t.Context()); s.Reach.State != string(wayin.Open) || s.Free == 0 || open.space() == 0 {
		t.Errorf("a node that can be dialled: %+v", s.Reach)
	}
	s := shut.Status(t.Context())
	if s.Reach.State != string(wayin.Shut) || s.Reach.Asked != 2 || shut.space() != 0 {
		t.Errorf("%+v, offers %d bytes", s.Reach, shut.space())
	}
	if !slices.ContainsFunc(s.Alerts, func(a Alert) bool { return a.Category == "network" && a.Severity == Critical }) {
		t.Errorf("alerts: %+v", s.Alerts)
	}
	addr, err := AdminAddr(shut.dir)
	must(t, err)
	for path, want := range map[string]string{"/readyz": "[-]reachable no", "/metrics": "\nholdfast_reachable 0\n"} {
		if code, body := get(t, addr, path, addr); code != http.StatusOK || !strings.Contains(body, want) {
			t.Errorf("%s: %d, without %q", path, code, want)
		}
	}
	nodes, err := directory{first.Node}.Nodes(t.Context(), nil)
	must(t, err)
	for _, n := range nodes {
		if isShut := n.Certificate.Node == shut.keys.Cert.Node; isShut != (n.Space == 0) {
			t.Errorf("%s counts with %d bytes", n.Certificate.Name, n.Space)
		}
	}
	wantSilent(t, first, shut.keys.Cert.Node, true)
	wantSilent(t, first, open.keys.Cert.Node, false)
}

// wantSilent asks a holder for a sign of life, as audits do.
func wantSilent(t *testing.T, member *live, holder ident.PublicKey, silent bool) {
	t.Helper()
	peer, _ := member.auditing.Peer(t.Context(), ident.SumRaw(nil), holder) // of a vault that neither knows
	if _, err := peer.Info(t.Context()); errors.Is(err, p2p.ErrUnreachable) != silent {
		t.Errorf("%s: silent %v, %v", p2p.PeerID(holder), !silent, err)
	}
}
