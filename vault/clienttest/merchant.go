package clienttest

import (
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/leaktest"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/local"
)

// Merchant is one machine of a merchant, with the kit of its vault.
type Merchant struct {
	T    testing.TB
	Net  *testnet.Network
	Home local.Home
	Kit  local.Kit
	Log  *slog.Logger
	Now  func() time.Time // the system's clock if nil
}

// EmptyMachine returns a machine without a vault.
func EmptyMachine(t testing.TB, n *testnet.Network) *Merchant {
	dir := t.TempDir()
	return &Merchant{T: t, Net: n, Home: local.Home{Dir: filepath.Join(dir, "home"), Cache: filepath.Join(dir, "cache")}}
}

// Options returns the machine's options, with warnings sent to the test's log.
func (m *Merchant) Options() local.Options {
	return local.Options{Warn: func(text string) { m.T.Log("warning:", text) }, Log: m.Log, Now: m.Now, FreezeWait: time.Second}
}

// Owner returns the owner's key.
func (m *Merchant) Owner() ident.PrivateKey { return m.Kit.Entropy.OwnerKey() }

// CreateVault returns a machine with full rights to the new vault "shop", which has a retention of an hour.
func CreateVault(t testing.TB, n *testnet.Network) *Merchant {
	t.Helper()
	return CreateWith(t, n, func(c *vault.CreateOptions) { c.Retention, c.Trash = time.Hour, 0 })
}

// CreateWith makes a vault without retention and cooling-off, changed as the test
// wants it.
func CreateWith(t testing.TB, n *testnet.Network, change func(*vault.CreateOptions)) *Merchant {
	t.Helper()
	m := EmptyMachine(t, n)
	c := vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap()[:1], Trash: time.Hour, Rights: ledger.Full, Device: "machine", Options: m.Options(),
		KeepKit: func(k local.Kit) error { m.Kit = k; return nil },
	}
	change(&c)
	if _, _, err := vault.Create(t.Context(), m.Home, c); err != nil {
		t.Fatal(err)
	}
	return m
}

// Open opens the vault until the test ends.
func (m *Merchant) Open() *vault.Session {
	m.T.Helper()
	s, err := vault.Open(m.T.Context(), m.Home, "shop", m.Options())
	if err != nil {
		m.T.Fatal(err)
	}
	leaktest.Cleanup(m.T, func() { s.Close() })
	return s
}

// Synced opens the vault and brings the view of it up to date.
func (m *Merchant) Synced() *vault.Session {
	m.T.Helper()
	s := m.Open()
	if _, err := s.Replica.Sync(m.T.Context()); err != nil {
		m.T.Fatal(err)
	}
	return s
}

// ReadyToCarry opens the vault for writing.
func (m *Merchant) ReadyToCarry() *vault.Session {
	m.T.Helper()
	s := m.Open()
	if _, err := s.Begin(m.T.Context()); err != nil {
		m.T.Fatal(err)
	}
	return s
}
