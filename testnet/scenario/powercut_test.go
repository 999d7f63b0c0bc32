//go:build slow

package scenario

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/p2p"
	"holdfast/p2p/network/addressbook"
	"holdfast/testnet"
)

// All nodes, and the merchant, know the network by one address. After a power cut that node does not
// come back. The others find each other where they have reached each other before, the merchant finds
// them, and so does an empty machine with the kit.
func TestBootstrapNodeIsGone(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	first := func(_ context.Context, n *testnet.Network) error {
		return os.WriteFile(n.BootstrapFile(), []byte(n.Bootstrap()[0]+"\n"), 0o600)
	}
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 5, Node: soakPace}, Code: "2/4", Seed: newSeed(t), Before: first})
	w.complete(t)
	awaitContacts(t, w.Net)
	for _, name := range w.Net.Names() {
		breakNode(t, w.Net, testnet.Kill, name)
	}
	for _, name := range w.Net.Names()[1:] {
		editConfig(t, w.Net.NodeDir(name), "bootstrap", fmt.Sprintf("[%q]", w.Net.Bootstrap()[0]))
		heal(t, w.Net, name) // which waits until it has found those that were started before
	}
	must(t, w.Tree.Change())
	w.certified(t)
	w.recovered(t)
	w.wantAlerts(t, "node-5", "margin") // the dead node still has a vote
}

// awaitContacts returns when every node has written down where it has reached all others.
func awaitContacts(t *testing.T, n *testnet.Network) {
	t.Helper()
	for _, name := range n.Names() {
		cert, _, err := identity.ReadCertificate(n.NodeDir(name))
		must(t, err)
		wait(t, name+" notes all nodes", func() bool {
			all := addressbook.Book{Dir: n.NodeDir(name)}.Read(n.Name(), []ident.PublicKey{cert.Node})
			return len(slices.DeleteFunc(all, func(l p2p.Listing) bool { return len(l.Proved) == 0 })) == len(n.Names())
		})
	}
}

// editConfig gives a key of a node's node.toml another value.
func editConfig(t *testing.T, dir, key, value string) {
	t.Helper()
	path := filepath.Join(dir, "node.toml")
	text, err := os.ReadFile(path)
	must(t, err)
	line := regexp.MustCompile(`(?m)^` + key + ` = .*$`)
	if !line.Match(text) {
		t.Fatalf("%s has no %s", path, key)
	}
	must(t, os.WriteFile(path, line.ReplaceAllLiteral(text, []byte(key+" = "+value)), 0o600))
}

// A power cut, or a copy to a new disk that was interrupted, has damaged a file of every node: each
// starts again, makes anew what can be made anew, and says what it has lost.
func TestDamagedDatabases(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 4, Node: soakPace}, Seed: newSeed(t)})
	w.complete(t)
	cut := map[string][]string{
		"node-1": {"index.db"}, "node-2": {"book.db", "audit.db"}, "node-3": {"holdfast-volume"}, "node-4": {"ledger/member.db"},
	}
	for _, name := range w.Net.Names() {
		breakNode(t, w.Net, testnet.Kill, name)
		for _, file := range cut[name] {
			path := filepath.Join(volumeOf(w.Net, name), file)
			fi, err := os.Stat(path)
			must(t, err)
			must(t, os.Truncate(path, fi.Size()/2/4096*4096)) // the marker is empty then
		}
	}
	for _, name := range w.Net.Names() {
		must(t, w.Net.Restart(t.Context(), name))
	}
	must(t, w.RestoreAll(t.Context()))
	must(t, w.Tree.Change())
	w.certified(t) // by three members: the fourth does not know for what it has voted
	w.recovered(t)
	for _, name := range w.Net.Names()[:3] { // they warn of the fourth once they have asked it
		w.wantAlertsBesides(t, name, func(a node.Alert) bool {
			warnsOfVotes := a.Category == "votes" && a.Severity == node.Warning
			return warnsOfVotes || isOfMargin(a)
		})
	}
	w.wantAlerts(t, "node-4", "votes", "margin")
	for _, name := range w.Net.Names() {
		log, err := os.ReadFile(filepath.Join(w.Net.NodeDir(name), "node.log"))
		if err != nil || slices.ContainsFunc([]string{"panic", "fatal error"}, func(s string) bool { return strings.Contains(string(log), s) }) {
			t.Error(errors.Join(err, fmt.Errorf("%s: %s", name, log)))
		}
	}
}
