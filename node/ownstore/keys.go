package ownstore

import (
	"path/filepath"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/node/identity"
	"holdfast/store/seats"
)

// keysName is a folder, in the home and in each of the store's folders. Its keys open no data, and cast no vote.
const keysName = "keys"

// keyFile is one of the keys in that folder.
type keyFile struct {
	holder string
	kind   identity.KeyKind
}

func passKey() keyFile                    { return keyFile{"pass", identity.OperatorKey} }
func operatorKey(seat seats.Seat) keyFile { return keyFile{seat.Name(), identity.OperatorKey} }
func nodeKey(seat seats.Seat) keyFile     { return keyFile{seat.Name(), identity.NodeKey} }

func allKeys() []keyFile {
	all := []keyFile{passKey()}
	for i := range seats.Count {
		seat := seats.Seat{Number: i + 1}
		all = append(all, operatorKey(seat), nodeKey(seat))
	}
	return all
}

func (k keyFile) in(dir string) string {
	return filepath.Join(dir, keysName, k.holder+"."+string(k.kind)+".key")
}

func (s Store) key(k keyFile) (ident.PrivateKey, error) {
	key, _, err := identity.ReadKeyFile(k.in(seats.HomeDir(s.Home)), k.kind)
	return key, err
}

func (s Store) makeKeys() error {
	if err := linkguard.RemoveAll(s.file(keysName)); err != nil { // those of an unfinished store
		return err
	}
	for _, k := range allKeys() {
		if _, err := identity.GenerateKeyFile(k.in(seats.HomeDir(s.Home)), k.kind, k.holder); err != nil {
			return err
		}
	}
	return nil
}

func copyKeys(from, to string) error {
	for _, k := range allKeys() {
		if err := k.copy(from, k.in(to)); err != nil {
			return err
		}
	}
	return nil
}

// copy refuses a damaged key.
func (k keyFile) copy(fromDir, toFile string) error {
	if _, _, err := identity.ReadKeyFile(k.in(fromDir), k.kind); err != nil {
		return err
	}
	text, err := linkguard.ReadFile(k.in(fromDir))
	if err != nil {
		return err
	}
	if err := linkguard.MkdirAll(filepath.Dir(toFile), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteFile(toFile, text, 0o600)
}
