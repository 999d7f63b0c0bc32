//go:build slow

package replica

import (
	"errors"
	"os"
	"testing"

	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/replica/lookup/lookuptest"
)

// connectedTo returns a device that knows only the first charter, and has greeted the nodes at some addresses.
func connectedTo(t *testing.T, addrs ...string) *Replica {
	t.Helper()
	home, first := local.Home{Dir: t.TempDir(), Cache: t.TempDir()}, lookuptest.First()
	if err := os.MkdirAll(home.VaultDir("shop"), 0o700); err != nil {
		t.Fatal(err)
	}
	p := local.Profile{Name: "shop", Vault: first.CID(), Charter: first, Bootstrap: addrs, Transient: true}
	var err error
	if p.Device, p.Index, err = local.NewDeviceKeys(); err != nil {
		t.Fatal(err)
	}
	rep := must(Connect(t.Context(), home, p, local.Options{}))
	t.Cleanup(func() { rep.Close() })
	rep.join(t.Context())()
	return rep
}

// A founder shows a forged successor. Only a node that is no member of the known charter has the true one.
func TestRunningBackupLooksForRivals(t *testing.T) {
	truth, forged := lookuptest.Admitting("toys"), lookuptest.Admitting("puppet")
	founder := lookuptest.Node(t, forged.Members[0].Name, forged.Chain)
	toys := lookuptest.Node(t, "toys", truth.Chain)
	for name, meet := range map[string]func(*Replica) error{
		"it follows the members": func(rep *Replica) error { return rep.followMembers(t.Context()) },
		"it completes a mandate": func(rep *Replica) error { return rep.succeed(t.Context(), forged.Chain.Successions()[0]) },
	} {
		t.Run(name, func(t *testing.T) {
			rep := connectedTo(t, founder, toys)
			if err := meet(rep); !errors.Is(err, lookup.ErrTwoChains) {
				t.Errorf("with two chains: %v", err)
			}
			if saved := must(KnownCharters(rep.Home, rep.Profile)); saved.Len() != 1 || rep.Chain().Len() != 1 {
				t.Error("it has taken one of them")
			}
			rep.Options.CurrentOperator = "toys"
			if err := meet(rep); err != nil || rep.Charter().CID() != truth.Charter.CID() {
				t.Errorf("it has not taken the chain of the current operator: %v", err)
			}
		})
	}
}

func TestRunningBackupTakesAChainWithoutRivals(t *testing.T) {
	truth := lookuptest.Admitting("toys", "shoes")
	behind := lookuptest.Node(t, "toys", lookuptest.Admitting("toys").Chain)
	rep := connectedTo(t, lookuptest.Node(t, truth.Members[0].Name, truth.Chain), behind)
	if err := rep.followMembers(t.Context()); err != nil || rep.Charter().CID() != truth.Charter.CID() {
		t.Errorf("it has %d charters: %v", rep.Chain().Len(), err)
	}
}
