//go:build slow

package flushes

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/app/setup"
	"holdfast/internal/dev/powercut"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/local/statefile"
)

// isNamedIn reports whether the name of any file below a folder contains a text.
func isNamedIn(dir, text string) (found bool) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		found = found || strings.Contains(path, text)
		return nil
	})
	return found
}

func TestPowerCutKeepsANewVault(t *testing.T) {
	disk, network := powercut.New(t), clienttest.NewNetwork(t, 4, 4)
	m := &clienttest.Merchant{T: t, Net: network, Home: newHome(t, disk)}
	unlock, err := setup.Lock(t.Context(), m.Home)
	must(t, err)
	var unpublished powercut.Step // the last step at which no node knew the vault
	profile, _, err := vault.Create(t.Context(), m.Home, vault.CreateOptions{
		Name: "shop", Bootstrap: network.Bootstrap()[:1], Rights: ledger.Full, Device: "machine", Options: m.Options(),
		KeepKit: func(k local.Kit) error {
			err := setup.KeepKit(m.Home, k, filepath.Join(setup.KitDir(m.Home), "kit.txt"))
			m.Kit = k
			if !isNamedIn(network.Dir(), k.Vault.Hex()) {
				unpublished = disk.Now()
			}
			return err
		},
	})
	unlock()
	must(t, err)
	created := disk.Now()
	if !isNamedIn(network.Dir(), profile.Vault.Hex()) {
		t.Fatal("the nodes' files do not show that they know the vault")
	}
	source := filepath.Join(t.TempDir(), "file")
	clienttest.WriteRandom(t, source, 100)
	snapshot := m.Backup(source).Final.Link.CID
	backedUp := disk.Now()

	disk.EachCut(t, func(cut powercut.Cut) {
		kit := setup.LastKit(m.Home).Kit
		hasKit := kit != nil && kit.Entropy == m.Kit.Entropy
		if cut.Step >= unpublished && !hasKit {
			t.Error("nodes may know a vault whose kit is lost")
		}
		if _, err := m.Home.Load("shop"); cut.Step >= created && err != nil {
			t.Errorf("the profile is lost: %v", err)
		}
		signed, _ := os.ReadFile(statefile.Signed.In(m.Home.VaultDir("shop")).Path)
		if cut.Step >= backedUp && !strings.Contains(string(signed), snapshot.Hex()[:32]) {
			t.Error("the machine takes its own snapshot for that of a thief")
		}
	})
}

// The keys of a request are destroyed only when the profile has them.
func TestPowerCutKeepsTheKeysOfAJoiningMachine(t *testing.T) {
	disk, owner := powercut.New(t), clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	m := &clienttest.Merchant{T: t, Net: owner.Net, Home: newHome(t, disk)}
	request := m.Request("till")
	requested := disk.Now()
	invite, err := owner.Admits(request, devices.NewDevice{Rights: ledger.Full})
	must(t, err)
	claimed, err := devices.Join(t.Context(), m.Home, devices.JoinOptions{Invite: invite, Vault: owner.Kit.Vault, Options: m.Options()})
	must(t, err)
	joined := disk.Now()

	disk.EachCut(t, func(cut powercut.Cut) {
		_, _, noRequest := m.Home.LoadPending(claimed.Profile.Device.Public())
		_, noProfile := m.Home.Load("shop")
		if cut.Step >= requested && noRequest != nil && noProfile != nil {
			t.Errorf("the keys are lost: %v; %v", noRequest, noProfile)
		}
		if cut.Step >= joined && noProfile != nil {
			t.Errorf("the profile is lost: %v", noProfile)
		}
	})
}
