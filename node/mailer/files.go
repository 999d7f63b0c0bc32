package mailer

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
	"holdfast/p2p/mailrpc"
)

const (
	// Folder is in the node's folder. It has a file for each guardian, and one with codes and rates.
	Folder     = "guardian-mail"
	sharedName = "shared.json"
	fileLimit  = 16 << 20
)

// path names files by a hash in hex, since some file systems ignore case.
func (m *Mailer) path(guardian ident.PublicKey) string {
	if guardian.IsZero() {
		return filepath.Join(m.Dir, Folder, sharedName)
	}
	return filepath.Join(m.Dir, Folder, ident.SumRaw(guardian.Bytes()).Hex()+".json")
}

func (m *Mailer) load() {
	dir := filepath.Join(m.Dir, Folder)
	_ = atomicfile.RemoveTemp(dir) // ReadDir reports the folder's faults
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	for _, f := range files {
		err = errors.Join(err, m.loadFile(filepath.Join(dir, f.Name())))
	}
	if err != nil {
		m.Log.Warn("cannot read all records of mail to guardians", "folder", dir, "error", err)
	}
	if m.shared.Codes == nil {
		m.shared.Codes = map[string]*code{}
	}
	if m.shared.Budget == nil {
		m.shared.Budget = budget{}
	}
}

var errDamaged = errors.New("a record is damaged")

func (m *Mailer) loadFile(path string) error {
	p, err := typed.ReadFile(path, fileLimit)
	if err != nil {
		return err
	}
	if filepath.Base(path) == sharedName {
		var s shared
		if json.Unmarshal(p, &s) != nil || hasNil(s.Codes) {
			return errDamaged
		}
		m.shared = s
		return nil
	}
	var a account
	if json.Unmarshal(p, &a) != nil || a.Vaults == nil || hasNil(a.Vaults) {
		return errDamaged
	}
	guardian, err := ident.ParsePublicKey(a.Guardian)
	if err == nil {
		a.address, err = mailrpc.VerifyAddress(a.Address, guardian)
	}
	if err == nil && a.Confirmed != nil {
		a.confirmed, err = mailrpc.VerifyAddress(a.Confirmed, guardian)
	}
	if err == nil {
		m.accounts[guardian] = &a
	}
	return err
}

func hasNil[K comparable, V any](all map[K]*V) bool {
	for _, v := range all {
		if v == nil {
			return true
		}
	}
	return false
}

// save writes what has changed. What it cannot write stays in force, and is written by a later call.
// The caller holds m.mu.
func (m *Mailer) save() (failed error) {
	for guardian := range m.unsaved {
		if err := m.saveFile(guardian); err != nil {
			failed = err
		} else {
			delete(m.unsaved, guardian)
		}
	}
	return failed
}

func (m *Mailer) saveFile(guardian ident.PublicKey) (err error) {
	var p []byte
	switch a := m.accounts[guardian]; {
	case guardian.IsZero():
		p, err = json.Marshal(m.shared)
	case a == nil:
		if err = linkguard.Remove(m.path(guardian)); errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	default:
		a.Guardian, a.Address, a.Confirmed = guardian.String(), a.address.Bytes(), a.confirmed.Bytes()
		p, err = json.Marshal(a)
	}
	if err = errors.Join(err, linkguard.MkdirAll(filepath.Join(m.Dir, Folder), 0o700), atomicfile.SyncDirIfAble(m.Dir)); err != nil {
		return err
	}
	return atomicfile.WriteFile(m.path(guardian), p, 0o600)
}

// changedShared has the codes and rates saved.
func (m *Mailer) changedShared() { m.unsaved[ident.PublicKey{}] = true }
