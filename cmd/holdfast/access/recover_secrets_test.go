//go:build slow

package access

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/seal"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

// scans returns a text as scanners pass it on.
func scans(text string) (all []string) {
	for _, end := range []string{"\n", "\r\n", "\r", " ", "\t", `\n`, ""} {
		for _, prefix := range []string{"", "QR-Code:", "]Q1"} {
			all = append(all, prefix+strings.ReplaceAll(text, "\n", end)+"\n")
		}
	}
	return all
}

func TestScannedKitAndShares(t *testing.T) {
	node := ident.NewPrivateKey([32]byte{1}).Public()
	kit := local.Kit{Entropy: seal.Entropy{7, 9}, Vault: ident.SumDagCBOR([]byte("vault")), Network: "main", Name: "vault",
		Bootstrap: []string{p2p.JoinAddr("/ip4/127.0.0.1/tcp/1", node), p2p.JoinAddr("/ip4/127.0.0.1/tcp/2", node)}}
	for _, text := range scans(kit.Text()) {
		var s Secrets
		if err := s.take(text); err != nil || !reflect.DeepEqual(s.Kit, kit) {
			t.Errorf("%q: %v, %q", text, err, s.Kit.Bootstrap)
		}
	}
	for _, text := range scans(kit.Entropy.Phrase()) {
		var s Secrets
		if err := s.take(text); err != nil || s.Kit.Entropy != kit.Entropy {
			t.Errorf("%q: %v", text, err)
		}
	}
	for _, text := range scans(guardian.Place{Vault: kit.Vault, Network: kit.Network, Bootstrap: kit.Bootstrap}.Text()) {
		a, _, warnings := clitest.New()
		card := filepath.Join(t.TempDir(), "card")
		if err := os.WriteFile(card, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := a.ReadAddresses(card); err != nil || warnings.Len() > 0 || !reflect.DeepEqual(got, kit.Bootstrap) {
			t.Errorf("%q: %q, %v %s", text, got, err, warnings)
		}
	}
	share, err := guardian.ParseCode("aeaqe-a6x6i-ydrxi-obiq3-xtqdh-2xijf-yvjve-72m4h-ovly5-fbory-4b3z3-6uw7y-3j2bk-4idyd-ccdfc-4n2a6")
	if err != nil {
		t.Fatal(err)
	}
	file := guardian.ShareFile{Share: share, Vault: kit.Vault, Network: kit.Network, Bootstrap: kit.Bootstrap}
	for _, text := range scans(file.Text()) {
		var s Secrets
		if err := s.take(text); err != nil || !reflect.DeepEqual(s.Shares[0].File, file) {
			t.Fatalf("%q: %v", text, err)
		}
		if s.take(text) == nil || len(s.Shares) != 1 {
			t.Error("the same share was taken twice")
		}
	}
}
