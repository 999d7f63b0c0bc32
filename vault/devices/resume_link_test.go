//go:build slow

package devices

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"holdfast/bucket/accesskeys"
	"holdfast/vault/local"
)

func TestARevokedPairsSharedKeyFileIsSetAside(t *testing.T) {
	h, shared := local.Home{Dir: t.TempDir()}, filepath.Join(t.TempDir(), "keys.toml")
	if err := errors.Join(os.MkdirAll(h.VaultDir("shop"), 0o700), accesskeys.Add(t.Context(), shared, accesskeys.Generate("stolen"))); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(shared, h.AccessKeyFile("shop")); err != nil {
		t.Skip(err)
	}
	if err := endAccessKeys(h, "shop", func(string) {}); err != nil {
		t.Fatal(err)
	}
	for path, stays := range map[string]bool{shared: false, h.AccessKeyFile("shop"): false, shared + ".revoked": true} {
		if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) == stays {
			t.Errorf("%s: %v", path, err)
		}
	}
}
