package move

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"holdfast/app/setup"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/recovery/paper"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
)

// Rules returns the options of a vault with the waiting times and limits of an old one, and without its operators
// and guardians.
func Rules(old ledger.Charter) vault.CreateOptions {
	t := old.Terms()
	return vault.CreateOptions{
		Retention: t.Retention, Cooling: t.Cooling, Trash: t.Trash, Expiry: old.Expiry,
		StrictHolds: time.Duration(old.StrictHolds) * time.Second, Rights: ledger.Full,
	}
}

// Target returns what this machine calls the new vault.
func (m *Move) Target() string {
	if m.Stage == Moved {
		return m.Name
	}
	return m.NewName
}

// Created reports whether this machine has the new vault.
func (m *Move) Created() bool { return has(m.Home, m.Target(), m.New) }

// Kit returns the kit that a run of this move has written; the zero value if there is none.
func (m *Move) Kit() setup.Written {
	if w := setup.LastKit(m.Home); m.New.Defined() && w.Vault == m.New {
		return w
	}
	return setup.Written{}
}

// KitFile returns the default place of the new kit, which is not that of an earlier one.
func (m *Move) KitFile() string {
	if w := m.Kit(); w.File != "" {
		return w.File
	}
	file := filepath.Join(setup.KitDir(m.Home), m.Name+"-new-kit.txt")
	for n := 2; local.Absent(file) != nil || local.Absent(paper.PagePath(file)) != nil; n++ {
		file = filepath.Join(setup.KitDir(m.Home), fmt.Sprintf("%s-new-%d-kit.txt", m.Name, n))
	}
	return file
}

// Create makes the new vault, and writes its kit first. A creation that was cut off has stored nothing, so its kit
// is renamed and another vault is made.
func (m *Move) Create(ctx context.Context, c vault.CreateOptions, kitFile string) error {
	aside, err := m.Kit().SetAside()
	if err != nil {
		return err
	}
	if aside != "" {
		m.Options.Warn("an earlier run wrote a kit for a vault that it did not finish, and that holds no data; that kit is now " + aside)
	}
	m.NewName, m.Height, m.NextLog = freeName(m.Home, m.Name, oldvault.NewSuffix), 0, 0
	m.Progress, m.Number, m.StatesRead = oldvault.Progress{Earlier: oldvault.CarriedInto(m.Home, m.Old)}, 0, nil
	c.Name, c.Options = m.NewName, m.Options
	if old, err := m.Home.Load(m.Name); err == nil {
		g, _ := ledger.ReadGrant(old.Grant) // without it the caller's name for the device stays
		c.Device = cmp.Or(g.Name, c.Device)
	}
	c.KeepKit = func(k local.Kit) error {
		m.New, k.Name = k.Vault, m.Name
		if err := m.save(); err != nil {
			return err
		}
		return setup.KeepKit(m.Home, k, kitFile)
	}
	p, _, err := vault.Create(ctx, m.Home, c)
	if err != nil {
		return err
	}
	return errors.Join(m.Home.SetAside(m.NewName, true), m.renameOldCards(p))
}

// renameOldCards frees the names of the guardians' cards, which are those that the old vault's cards have.
func (m *Move) renameOldCards(p local.Profile) error {
	charter, err := p.FirstCharter()
	for _, card := range m.Kit().Cards(m.Name, charter) {
		err = errors.Join(err, linkguard.Rename(card, fmt.Sprintf("%s.old-%.8s", card, m.Old.Hex())))
	}
	return err
}
