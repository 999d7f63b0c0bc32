//go:build slow

package site

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/p2p/network/addressbook"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/replica/lookup/lookuptest"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// machine is a device or a guardian of the vault of lookuptest.
type machine struct {
	Site
	vaults Vaults
}

// deadFounder is an address on loopback at which nothing listens.
func deadFounder() string {
	return p2p.JoinAddr("/ip4/127.0.0.1/tcp/1", lookuptest.Admitting().Charter.Members[0].Node)
}

func emptyMachine(t *testing.T) machine {
	home := local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	return machine{Site{Home: home.Dir}, Vaults{Home: home}}
}

// deviceAt returns a device that has verified a chain, and has saved some addresses.
func deviceAt(t *testing.T, chain ledger.Chain, saved ...string) machine {
	m := emptyMachine(t)
	home := m.vaults.Home
	key, index, err := local.NewDeviceKeys()
	check(t, err)
	grant := lookuptest.Admitting().Grant(key, ledger.Append)
	check(t, os.MkdirAll(home.VaultDir("shop"), 0o700))
	check(t, home.Save(local.Profile{Name: "shop", Vault: chain.ID(), Charter: lookuptest.First(), Grant: grant, Bootstrap: saved, Device: key, Index: index}))
	cached := filepath.Join(home.CacheDir(chain.ID()), "charters")
	check(t, os.MkdirAll(cached, 0o700))
	for i, l := range chain.Successions() {
		p, err := l.Encode()
		check(t, err)
		local.WriteCache(filepath.Join(cached, strconv.Itoa(i+2)), p)
	}
	return m
}

// guardianAt is deviceAt for a machine that only guards the vault.
func guardianAt(t *testing.T, chain ledger.Chain, saved ...string) machine {
	m := emptyMachine(t)
	dir := filepath.Join(m.Home, "guardian")
	check(t, os.MkdirAll(dir, 0o700))
	check(t, os.WriteFile(filepath.Join(dir, chain.ID().String()+".json"), []byte(`{"name":"shop"}`), 0o600))
	check(t, guardian.StoreIn(m.Home).Refresh(guardian.Place{Vault: chain.ID(), Network: ledgertest.Network, Bootstrap: saved}))
	if chain.Len() > 1 {
		_, entry := chain.WithoutLast()
		cache := m.vaults.Home.CacheDir(chain.ID())
		check(t, os.MkdirAll(cache, 0o700))
		local.WriteCache(filepath.Join(cache, "newest-rules"), entry.Bytes())
	}
	return m
}

type machineMaker func(t *testing.T, verified ledger.Chain, saved ...string) machine

func onEachKind(t *testing.T, test func(*testing.T, machineMaker)) {
	for kind, newMachine := range map[string]machineMaker{"device": deviceAt, "guardian": guardianAt} {
		t.Run(kind, func(t *testing.T) { test(t, newMachine) })
	}
}

func (m machine) mend(t *testing.T, addr string) error {
	_, err := m.Mend(t.Context(), m.vaults, p2p.NodesAt([]string{addr})[0], []string{addr})
	return err
}

// files returns all that is in the home and the cache.
func (m machine) files(t *testing.T) map[string]string {
	all := map[string]string{}
	for _, dir := range []string{m.Home, m.vaults.Home.Cache} {
		check(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			content, err := os.ReadFile(path)
			all[path] = string(content)
			return err
		}))
	}
	return all
}

func (m machine) wantRefused(t *testing.T, addr string, want error) {
	t.Helper()
	before := m.files(t)
	if err := m.mend(t, addr); !errors.Is(err, want) {
		t.Errorf("the line gives %v, not: %v", err, want)
	}
	if !maps.Equal(before, m.files(t)) {
		t.Error("the machine's files have changed")
	}
}

func (m machine) wantTaken(t *testing.T, addr string) {
	t.Helper()
	check(t, m.mend(t, addr))
	saved := m.vaults.all()[0].place.Bootstrap
	if saved[0] != addr {
		t.Errorf("the vault's addresses are %v", saved)
	}
	booked := addressbook.Book{Dir: m.Home}.Read(ledgertest.Network, p2p.NodesAt(saved))
	if !slices.ContainsFunc(booked, func(l p2p.Listing) bool { return l.Node == p2p.NodesAt(saved)[0] }) {
		t.Error("the address book lacks the node")
	}
}

func TestTheChartersProveANewcomer(t *testing.T) {
	onEachKind(t, func(t *testing.T, newMachine machineMaker) {
		m := newMachine(t, lookuptest.Admitting("toys").Chain, deadFounder())
		m.wantTaken(t, lookuptest.Node(t, "deli", lookuptest.Admitting("toys", "shoes", "deli").Chain))
	})
}

// Any node can copy the true chain.
func TestANodeThatNoCharterNamesChangesNothing(t *testing.T) {
	onEachKind(t, func(t *testing.T, newMachine machineMaker) {
		m := newMachine(t, lookuptest.Admitting().Chain, deadFounder())
		stranger := lookuptest.Node(t, "stranger", lookuptest.Admitting("toys").Chain)
		m.wantRefused(t, stranger, ErrUnknownNode)
	})
}

func TestAChainThatLeavesTheVerifiedOneProvesNoNode(t *testing.T) {
	onEachKind(t, func(t *testing.T, newMachine machineMaker) {
		m := newMachine(t, lookuptest.Admitting("toys").Chain, deadFounder())
		m.wantRefused(t, lookuptest.Node(t, "puppet", lookuptest.Admitting("other", "puppet").Chain), ErrUnknownNode)
	})
}

// The forger's node knows no other. Only the machine's address book leads to the true chain.
func TestALineWithARivalChainNeedsACurrentOperator(t *testing.T) {
	onEachKind(t, func(t *testing.T, newMachine machineMaker) {
		truth := lookuptest.Admitting("toys", "shoes").Chain
		toys, shoes := lookuptest.Node(t, "toys", truth), lookuptest.Node(t, "shoes", truth)
		puppet := lookuptest.Node(t, "puppet", lookuptest.Admitting("a", "b", "puppet").Chain)
		m := newMachine(t, lookuptest.Admitting().Chain, deadFounder())
		met := p2p.NodesAt([]string{deadFounder(), toys})
		at := toys[:len(toys)-len(p2p.JoinAddr("", met[1]))]
		check(t, addressbook.Book{Dir: m.Home}.Note(ledgertest.Network, nil, []p2p.Listing{{Node: met[0]}, {Node: met[1], Proved: []string{at}}}))

		m.wantRefused(t, puppet, lookup.ErrTwoChains)
		m.vaults.Options.CurrentOperator = "toys"
		m.wantRefused(t, puppet, ErrUnknownNode)
		m.wantTaken(t, shoes)
	})
}

func TestMeetSavesOnlyTheNodesThatAreNamed(t *testing.T) {
	truth := lookuptest.Admitting("toys").Chain
	stranger, toys := lookuptest.Node(t, "stranger", truth), lookuptest.Node(t, "toys", truth)
	m := deviceAt(t, lookuptest.Admitting().Chain, deadFounder())
	met, err := m.Meet(t.Context(), m.vaults, "shop", []string{stranger, toys})
	check(t, err)
	if saved := m.vaults.all()[0].place.Bootstrap; !slices.Equal(met, []string{"toys"}) || !slices.Equal(saved, []string{toys, deadFounder()}) {
		t.Errorf("it has met %v, and saved %v", met, saved)
	}
	if booked := (addressbook.Book{Dir: m.Home}).Read("", p2p.NodesAt([]string{stranger})); len(booked) > 0 {
		t.Error("the stranger is in the address book")
	}
}
