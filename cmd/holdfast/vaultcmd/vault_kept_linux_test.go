//go:build slow

package vaultcmd

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/internal/system/mounts"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/recovery/keptkit"
	"holdfast/recovery/paper"
	"holdfast/seal"
	"holdfast/vault/local"
)

// keepKit leaves a kit and its page as setup does, beside the kit of another vault.
func keepKit(t *testing.T, ch ledger.Charter) (local.Home, keptkit.Kept) {
	h := local.Home{Dir: t.TempDir()}
	dir := keptkit.Dir(h)
	kit := local.Kit{Entropy: seal.Entropy{7}, Vault: ch.ID(), Network: ch.Network, Name: "shop"}
	other := local.Kit{Entropy: seal.Entropy{8}, Vault: ident.Signed{}.CID(), Network: ch.Network, Name: "other"}
	language, err := paper.LoadLanguage("zh-Hans")
	err = errors.Join(err, os.Mkdir(dir, 0o700), language.WriteKit(filepath.Join(dir, "shop.html"), kit, paper.People{}),
		local.WriteNew(filepath.Join(dir, "shop.txt"), []byte(kit.Text())), local.WriteNew(filepath.Join(dir, "other.txt"), []byte(other.Text())))
	kept := keptkit.Find(h, ch.ID())
	if err != nil || len(kept.Files) != 2 {
		t.Fatal(err, kept.Files)
	}
	return h, kept
}

func TestKitIsRemovedOnlyAfterItsWords(t *testing.T) {
	effort.Slow(t)
	h, kept := keepKit(t, ledgertest.NewVault("shop", 4).Charter)
	words := strings.Fields(kept.Kit.Entropy.Phrase())
	if script, _, _ := clitest.New(); askAndRemove(t.Context(), script, kept) == nil || kept.Remove(nil) == nil {
		t.Fatal("no word was needed")
	}
	for _, c := range []struct {
		slip string
		left int
	}{{"x", 3}, {"", 2}} { // the other kit, and the mark of the proof
		screen, program := clitest.NewTerminal(t)
		done := make(chan error)
		go func() { done <- askAndRemove(t.Context(), &cli.App{In: program, Err: program}, kept) }()
		lines := bufio.NewScanner(screen)
		for slips := []string{"", c.slip, ""}; len(slips) > 0 && lines.Scan(); {
			var n int
			if _, err := fmt.Sscanf(lines.Text(), "word %d", &n); err == nil {
				fmt.Fprint(screen, words[n-1]+slips[0]+"\r")
				slips = slips[1:]
			}
		}
		err := <-done
		if left, _ := os.ReadDir(keptkit.Dir(h)); len(left) != c.left || (err == nil) != (c.slip == "") {
			t.Errorf("with the slip %q: %v, and %v are left", c.slip, err, left)
		}
	}
}

func TestRenewedKitKeepsWordsLanguageAndNotes(t *testing.T) {
	ch := ledgertest.NewVault("shop", 4).Charter
	h, kept := keepKit(t, ch)
	edited := filepath.Join(h.Dir, "edited.txt")
	if err := local.WriteNew(edited, []byte(kept.Kit.Text()+"\nAnna has a copy.\n")); err != nil {
		t.Fatal(err)
	}
	addresses := []string{"/ip4/127.0.0.1/tcp/4710/p2p/" + p2p.PeerID(ch.Members[0].Node)}
	files := append([]string{edited, filepath.Join(keptkit.Dir(h), "other.txt")}, kept.Files...)
	if renewed, err := keptkit.Renew(files, ch, addresses); err != nil || !slices.Equal(renewed, kept.Files) {
		t.Fatal(renewed, err)
	}
	for _, file := range kept.Files {
		text, _ := os.ReadFile(file)
		kit, err := local.ReadKit(bytes.NewReader(text))
		if err != nil || kit.Entropy != kept.Kit.Entropy || !slices.Equal(kit.Bootstrap, addresses) {
			t.Errorf("%s: %v, %v", file, kit.Bootstrap, err)
		}
		if file == kept.Page() && !bytes.Contains(text, []byte("zh-Hans")) {
			t.Error("the page has changed its language")
		}
	}
}

func TestKitOnAnotherDiskIsNotedButNeverRemoved(t *testing.T) {
	h, kept := keepKit(t, ledgertest.NewVault("shop", 4).Charter)
	other := "/dev/shm"
	if mounts.Shared(h.Dir, other) {
		other = "/var/tmp"
	}
	stick, err := os.MkdirTemp(other, "stick")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(stick)
	file := filepath.Join(stick, "kit.txt")
	err = setup.KeepKit(h, kept.Kit, file)
	if kept = keptkit.Find(h, kept.Kit.Vault); err != nil || !slices.Contains(kept.Files, file) {
		t.Fatal(err, kept.Files)
	}
	words := strings.Fields(kept.Kit.Entropy.Phrase())
	err = kept.Remove(map[int]string{1: words[0], 9: words[8], 24: words[23]})
	if noted := keptkit.Find(h, kept.Kit.Vault).Files; err != nil || len(noted) > 0 || local.Absent(file) == nil {
		t.Error(err, noted)
	}
}

func TestKitThatIsReadAfterTheProofDoesNotCount(t *testing.T) {
	v := ledgertest.NewVault("shop", 4)
	h, kept := keepKit(t, v.Charter)
	index, noIndex := seal.NewIdentity([32]byte{1})
	p := local.Profile{Name: "shop", Vault: kept.Kit.Vault, Charter: v.Signed, Grant: v.Signed, Device: v.Owner, Index: index}
	stick := filepath.Join(t.TempDir(), "kit.txt")
	words := strings.Fields(kept.Kit.Entropy.Phrase())
	err := errors.Join(noIndex, os.MkdirAll(h.VaultDir(p.Name), 0o700), h.Save(p), local.WriteNew(stick, []byte(kept.Kit.Text())),
		kept.Remove(map[int]string{1: words[0], 9: words[8], 24: words[23]}), keptkit.NoteFiles(h, stick))
	if here := keptkit.FindAll(h, p.Vault).Files; err != nil || len(here) > 0 {
		t.Error(err, here)
	}
}

func TestKitOfVaultCreateCountsUntilACopyIsShownAndIsNeverRemoved(t *testing.T) {
	v, h := ledgertest.NewVault("shop", 4), local.Home{Dir: t.TempDir()}
	kit := local.Kit{Entropy: seal.Entropy{7}, Vault: v.Charter.ID(), Network: v.Charter.Network, Name: "shop"}
	index, noIndex := seal.NewIdentity([32]byte{1})
	p := local.Profile{Name: "shop", Vault: kit.Vault, Charter: v.Signed, Grant: v.Signed, Device: v.Owner, Index: index}
	file := filepath.Join(t.TempDir(), "kit.txt")
	err := errors.Join(noIndex, os.MkdirAll(h.VaultDir(p.Name), 0o700), h.Save(p), local.WriteNew(file, []byte(kit.Text())), keptkit.NoteFiles(h, file))
	kept := keptkit.FindAll(h, kit.Vault)
	if err != nil || len(kept.Files) != 1 || len(kept.Removable()) > 0 {
		t.Fatal(err, kept.Files, kept.Removable())
	}
	if hint := stayingKit(kept.Staying()); !strings.HasSuffix(hint, "away from this machine: "+file) {
		t.Error(hint)
	}
	words := strings.Fields(kit.Entropy.Phrase())
	err = kept.Remove(map[int]string{1: words[0], 9: words[8], 24: words[23]})
	if noted := keptkit.FindAll(h, kit.Vault).Files; err != nil || len(noted) > 0 || local.Absent(file) == nil {
		t.Error(err, noted)
	}
}
