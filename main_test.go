package holdfast_test

import (
	"context"
	"log"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast"
	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/local"
)

// network is shared by the examples and the tests that harm no node.
var network *testnet.Network

// TestMain makes the vault shop, which the examples use, this machine's only one.
func TestMain(m *testing.M) {
	effort.Patient()
	effort.InMemory()
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "holdfast-library-")
	check(err)
	defer os.RemoveAll(dir)
	network, err = startNetwork(ctx, filepath.Join(dir, "net"))
	check(err)
	defer network.Down(ctx)
	home := local.Home{Dir: filepath.Join(dir, "home"), Cache: filepath.Join(dir, "cache")}
	check(createVault(ctx, network, home, ledger.Full))
	os.Setenv(local.EnvHome, home.Dir)
	os.Setenv(local.EnvCache, home.Cache)
	m.Run()
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startNetwork(ctx context.Context, dir string) (*testnet.Network, error) {
	return testnet.InProcess(ctx, testnet.Config{Dir: dir, Nodes: 4, Operators: 4, Capacity: 2 << 30})
}

func createVault(ctx context.Context, n *testnet.Network, home local.Home, rights ledger.Rights) error {
	_, _, err := vault.Create(ctx, home, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap(), Retention: time.Hour, Cooling: time.Hour, Rights: rights, Device: "machine",
		KeepKit: func(local.Kit) error { return nil },
	})
	return err
}

// newVault opens a vault of the test's own, and returns the options with which it can be opened again.
func newVault(t *testing.T, n *testnet.Network, rights ledger.Rights) (*holdfast.Vault, holdfast.Options) {
	t.Helper()
	o := holdfast.Options{Home: t.TempDir(), Cache: t.TempDir()}
	must(t, createVault(t.Context(), n, local.Home{Dir: o.Home, Cache: o.Cache}, rights))
	v, err := holdfast.Open(t.Context(), "shop", &o)
	must(t, err)
	t.Cleanup(func() { v.Close() })
	return v, o
}

// writeFiles makes a folder with files whose content is their name.
func writeFiles(t *testing.T, names ...string) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	for _, name := range names {
		path := filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must(t, os.WriteFile(path, []byte(name), 0o644))
	}
	return dir
}
