//go:build slow

package jobcmd

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/ledger/ledgertest"
	"holdfast/recovery/keptkit"
	"holdfast/seal"
	"holdfast/vault/local"
)

func TestNoHintDeletesAKitUnchecked(t *testing.T) {
	h := local.Home{Dir: t.TempDir()}
	kit := local.Kit{Entropy: seal.Entropy{7}, Vault: ledgertest.NewVault("shop", 4).Charter.ID(), Network: "town", Name: "shop"}
	for _, c := range []struct{ path, added, want string }{
		{filepath.Join(t.TempDir(), "kit.txt"), "", "take it or its disk away"},
		{filepath.Join(keptkit.Dir(h), "shop.txt"), "bank: 1234\n", "take the words out"},
	} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(c.path), 0o700), os.WriteFile(c.path, []byte(kit.Text()+c.added), 0o600)); err != nil {
			t.Fatal(err)
		}
		if hint := kitHint(h, c.path).String(); !strings.Contains(hint, c.want) || strings.Contains(hint, "rm ") {
			t.Errorf("%s: %s", c.path, hint)
		}
	}
	if kept := keptkit.Find(h, kit.Vault); len(kept.Files) != 1 || len(kept.Removable()) > 0 {
		t.Errorf("of %v, vault paper --printed would remove %v", kept.Files, kept.Removable())
	}
}
