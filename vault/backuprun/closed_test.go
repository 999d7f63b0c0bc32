//go:build slow

package backuprun

import (
	"bytes"
	"errors"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/snapshot/retention"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/check"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/replica/replicatest"
)

// storeText backs up one small file.
func storeText(t *testing.T, s *vault.Session, b Backup, seed uint64) Result {
	t.Helper()
	b.Stream, b.Program = bytes.NewReader(bytesOf(seed, 1000)), "test"
	r, err := Run(t.Context(), s, b)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// goesOn holds that some snapshots are closed to a machine, each for its reason, and that
// everything goes on without them.
func (m interrupted) goesOn(t *testing.T, good Result, closed map[string]error) {
	t.Helper()
	s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	all, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{})
	if err != nil || len(all) != len(closed)+1 {
		t.Fatalf("%d snapshots, %v", len(all), err)
	}
	for _, snap := range all {
		why, shut := closed[snap.ID()]
		if snap.Open == shut || !errors.Is(snap.Closed, why) || snap.Device == "" {
			t.Errorf("%.8s of device %q: open %v, %v", snap.ID(), snap.Device, snap.Open, snap.Closed)
		}
		if !shut {
			continue
		}
		if _, err := s.Catalog.Read(t.Context(), snap, nil); !errors.Is(err, why) {
			t.Errorf("read what is closed: %v", err)
		}
		choice, err := s.Forget.Choose(t.Context(), forget.Forget{Refs: []string{snap.ID()[:8]}})
		if err != nil || len(choice.Unasked()) != 1 {
			t.Errorf("forget what is closed: %+v, %v", choice, err)
		}
	}
	if newest, last, err := s.Catalog.Newest(t.Context(), catalog.Filter{}); err != nil || len(newest) != 1 || len(last) != len(closed) {
		t.Errorf("the newest are %d, and %d are closed, %v", len(newest), len(last), err)
	}
	for _, ref := range []string{good.ID(), catalog.Latest} {
		snap, err := s.Catalog.Resolve(t.Context(), ref, catalog.Filter{Hosts: []string{good.Snapshot.Host}})
		if err != nil || snap.ID() != good.ID() {
			t.Errorf("%.8s: %.8s, %v", ref, snap.ID(), err)
		}
	}
	h, err := check.Run(t.Context(), s, check.Options{Trees: true})
	if err != nil || h.Snapshots != 1 || len(h.Closed) != len(closed) || len(h.Broken) != 0 || h.Safe() {
		t.Errorf("check: %+v, %v", h, err)
	}
	if loss, err := s.Inspector.WhatIf(t.Context(), nil); err != nil || loss.Snapshots != len(all) {
		t.Errorf("what if: %+v, %v", loss, err)
	}
	choice, err := s.Forget.Choose(t.Context(), forget.Forget{Policy: retention.Policy{Last: 1}})
	if err != nil || len(choice.Closed) != len(closed) || len(choice.Leave) != 0 {
		t.Errorf("forget by a policy: %+v, %v", choice, err)
	}
}

// TestClosedSnapshots: a stolen device that may only add adds what nobody can open, and a
// machine that was recovered with the words is not given the vault's next key. What is
// closed stops nothing else.
func TestClosedSnapshots(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	s := m.begin(t)
	good := storeText(t, s, Backup{Name: "a"}, 1)
	s.Close()
	recovered := m
	recovered.home = local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	kit := local.Kit{Entropy: entropy, Bootstrap: m.net.Bootstrap()}
	if _, err := devices.Claim(t.Context(), recovered.home, devices.ClaimOptions{Kit: kit, Name: "shop", Rights: ledger.Read, Device: "new", Options: m.opts}); err != nil {
		t.Fatal(err)
	}
	thief := m.joinAs(t, entropy, "stolen", ledger.Append).begin(t)
	replicatest.Alter(thief.Replica, func(ch *ledger.Charter) { ch.Recipient = thief.Replica.Profile.Index.Recipient().String() })
	bad := storeText(t, thief, Backup{Name: "a"}, 2)
	thief.Close()
	m.goesOn(t, good, map[string]error{bad.ID(): catalog.ErrIllSealed})

	s = m.begin(t)
	if _, err := s.Registry.RevokeDevice(t.Context(), entropy, "stolen"); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Charters.Change(t.Context(), entropy, charters.Change{Rotate: true}); err != nil {
		t.Fatal(err)
	}
	later := storeText(t, s, Backup{Name: "a"}, 3)
	s.Close()
	recovered.goesOn(t, good, map[string]error{bad.ID(): catalog.ErrIllSealed, later.ID(): catalog.ErrOlderKeys})

	// Between a rotation and the enrolments that bring readers the new key, a device adds
	// what it cannot open itself.
	s = m.begin(t)
	again := Backup{Paths: []string{t.TempDir()}, Program: "test"}
	if _, err := Run(t.Context(), s, again); err != nil {
		t.Fatal(err)
	}
	id, err := seal.Entropy{}.Identity([]byte("other"), 1)
	if err != nil {
		t.Fatal(err)
	}
	s.Replica.Profile.Identities = []seal.Identity{id}
	if _, err := Run(t.Context(), s, again); err != nil {
		t.Error("backup of a device that cannot open its last one:", err)
	}
}
