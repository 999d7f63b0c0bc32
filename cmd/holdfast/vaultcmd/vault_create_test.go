//go:build slow

package vaultcmd

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/exit"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault"
)

// A vault whose words would replace its kit is not made, however the one file is named.
func TestKitAndWordsAreTwoFiles(t *testing.T) {
	t.Setenv("HOLDFAST_HOME", t.TempDir())
	dir := t.TempDir()
	t.Chdir(dir)
	if err := os.Mkdir("in", 0o700); err != nil {
		t.Fatal(err)
	}
	links := os.Symlink(dir, filepath.Join("in", "link")) == nil
	for words, one := range map[string]bool{
		"shop-kit.txt": true, "./in/../shop-kit.txt": true, filepath.Join(dir, "shop-kit.txt"): true, "in/link/shop-kit.txt": links, "Shop-Kit.txt": true,
		"in/shop-kit.txt": false, "words.txt": false, "": false,
	} {
		f := createFlags{phraseOut: words, yes: true}
		a, _, _ := clitest.New()
		err := runCreate(context.Background(), a, vault.CreateOptions{Name: "shop"}, f)
		if err == nil || strings.Contains(err.Error(), "are one file") != one || one && exit.Explain(err).Exit != exit.Usage {
			t.Errorf("--phrase-out %q: %v", words, err)
		}
	}
}

// One run waits for its confirmation while another creates the vault. When the first goes on, it must
// neither replace nor remove the other's kit.
func TestCreateKeepsTheKitOfAnotherRun(t *testing.T) {
	t.Setenv(cli.EnvHome, t.TempDir())
	t.Setenv(cli.EnvCache, t.TempDir())
	n, err := testnet.InProcess(t.Context(), testnet.Config{Dir: t.TempDir(), Nodes: 2, Operators: 2})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Down(context.Background())
	a, _, _ := clitest.New()
	f := createFlags{kit: filepath.Join(t.TempDir(), "kit.txt"), yes: true}
	other := vault.CreateOptions{Name: "shop", Bootstrap: n.Bootstrap(), Rights: ledger.Full, Device: "machine"}
	var kit []byte
	waiting := other
	waiting.Confirm = func(vault.Plan) error {
		err := runCreate(t.Context(), a, other, f)
		kit, _ = os.ReadFile(f.kit)
		return err
	}
	failed := runCreate(t.Context(), a, waiting, f)
	if now, err := os.ReadFile(f.kit); err != nil || len(kit) == 0 || string(now) != string(kit) {
		t.Fatalf("the kit of the created vault is gone or replaced: %v, after %v", err, failed)
	}
	if failed == nil || exit.Explain(failed).Exit != exit.Usage {
		t.Errorf("the waiting run: %v", failed)
	}
}
