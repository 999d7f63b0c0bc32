//go:build slow

package identity

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
)

func draftConfig(top string) DraftConfig {
	return DraftConfig{
		Dir: filepath.Join(top, "data", "node"), OperatorKey: filepath.Join(top, "home", "operator.key"), Name: "bakery", Now: ledgertest.Start,
		Config: nodeconfig.Config{Network: "test-x", Capacity: 1 << 30, Listen: []string{"/ip4/127.0.0.1/tcp/0"}},
	}
}

func begin(t *testing.T, c DraftConfig) *Draft {
	t.Helper()
	d, err := Begin(c)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestDiscardedDraftLeavesNothing(t *testing.T) {
	top := t.TempDir()
	d := begin(t, draftConfig(top))
	if _, err := Begin(draftConfig(top)); !errors.Is(err, nodeconfig.ErrRunning) {
		t.Errorf("a second draft in the folder: %v", err)
	}
	d.Config.Bootstrap = []string{"nonsense"}
	if err := d.Commit(); !errors.Is(err, nodeconfig.ErrConfig) {
		t.Error(err)
	}
	if err := d.Discard(); err != nil {
		t.Error(err)
	}
	if left, err := os.ReadDir(top); len(left) > 0 || err != nil {
		t.Error(left, err)
	}
}

func TestKeptDraftGoesOnWithItsKeys(t *testing.T) {
	c := draftConfig(t.TempDir())
	first := begin(t, c)
	if err := errors.Join(first.Keep(), begin(t, c).Discard()); err != nil {
		t.Fatal(err)
	}
	other := c
	other.Name = "books"
	if _, err := Begin(other); !errors.Is(err, ErrKeyFile) {
		t.Errorf("another operator's key: %v", err)
	}
	d := begin(t, c)
	if err := errors.Join(d.Commit(), d.Discard()); err != nil {
		t.Fatal(err)
	}
	if _, err := Begin(c); !errors.Is(err, ErrNodeExists) {
		t.Errorf("a second node in the folder: %v", err)
	}
	wantWhole(t, c.Dir, first.Cert)
	if first.Cert.Zone != "bakery" {
		t.Error(first.Cert.Zone)
	}
}

func TestRenewalsKeepTenYears(t *testing.T) {
	c := draftConfig(t.TempDir())
	d := begin(t, c)
	if err := d.Commit(); err != nil {
		t.Fatal(err)
	}
	renewed, err := Recertify(c.Dir, d.Operator, c.Name, c.Now)
	if err := errors.Join(err, os.RemoveAll(filepath.Join(c.Dir, nodeconfig.VolumeName))); err != nil {
		t.Fatal(err)
	}
	replaced, err := Renew(c.Dir, d.Operator, c.Name, c.Now)
	last := ledgertest.Start().AddDate(10, 0, -1)
	if err := errors.Join(err, d.Cert.ValidAt(last), renewed.ValidAt(last), replaced.ValidAt(last)); err != nil {
		t.Error(err)
	}
}
