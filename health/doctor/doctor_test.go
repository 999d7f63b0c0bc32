//go:build slow

package doctor

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/vault/local"
)

func TestFindKits(t *testing.T) {
	t.Chdir(t.TempDir())
	kit := local.Kit{Vault: ident.Signed{}.CID(), Network: "test", Name: "shop"}
	for path, text := range map[string]string{
		"shop-kit.txt": kit.Text(), "a/b/Recovery": kit.Text(),
		"a/b/c/kit.txt": kit.Text(), ".hidden/kit.txt": kit.Text(), "kitchen.txt": "eggs", "wallet-words.txt": kit.Entropy.Phrase(),
	} {
		if os.MkdirAll(filepath.Dir(path), 0o700) != nil || os.WriteFile(path, []byte(text), 0o600) != nil {
			t.Fatal("cannot write", path)
		}
	}
	got := FindKits(t.Context(), local.Home{Dir: "missing"}, ".", ".", "missing")
	if !slices.Equal(got.Found, []string{"shop-kit.txt", filepath.FromSlash("a/b/Recovery")}) || got.Unread != nil {
		t.Errorf("%+v", got)
	}
	short := kitSearch{left: 2}
	if short.folder("."); len(short.Unread) != 1 {
		t.Error("a search that was cut short does not say so")
	}
}
