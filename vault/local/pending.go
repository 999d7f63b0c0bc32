package local

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/wire"
	"holdfast/seal"
)

// pending is a device's keys between its request and the owner's answer. It holds
// secrets, and stays on the machine that asked.
type pending struct {
	V      int64  `cbor:"v"`
	Name   string `cbor:"name"` // what this machine will call the vault; empty: what the invitation says
	Device []byte `cbor:"device"`
	Index  []byte `cbor:"index"`
}

const pendingVersion = 1

func (h Home) pendingDir() string { return filepath.Join(h.Dir, "joining") }

func (h Home) pendingPath(device ident.PublicKey) string {
	return filepath.Join(h.pendingDir(), device.String())
}

// FreeName returns a name if no vault on this machine has it.
func (h Home) FreeName(name string) (string, error) {
	if err := CheckName(name); err != nil {
		return "", err
	}
	if h.Taken(name) {
		return "", fmt.Errorf("%w: %s", ErrExists, name)
	}
	return name, nil
}

// SavePending returns when the keys will survive a crash: they are there before the
// request is.
func (h Home) SavePending(name string, device ident.PrivateKey, index seal.Identity) error {
	d, x := device.Seed(), index.Seed()
	data, err := wire.Encode(pending{V: pendingVersion, Name: name, Device: d[:], Index: x[:]})
	if err != nil {
		return err
	}
	if err := atomicfile.MkdirAll(h.pendingDir(), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteFile(h.pendingPath(device.Public()), data, 0o600)
}

// LoadPending finds the keys that an invitation is for.
func (h Home) LoadPending(device ident.PublicKey) (name string, p Profile, err error) {
	data, err := ReadLimited(h.pendingPath(device), profileLimit)
	if errors.Is(err, os.ErrNotExist) {
		return "", p, fmt.Errorf("%w: device %s", ErrNotInvited, device.Short())
	}
	if err != nil {
		return "", p, err
	}
	var f pending
	if err := wire.DecodeVersion(data, pendingVersion, &f); err != nil {
		return "", p, fmt.Errorf("%w: %v", ErrProfile, err)
	}
	if len(f.Device) != ident.SeedSize || len(f.Index) != 32 {
		return "", p, fmt.Errorf("%w: a key has the wrong length", ErrProfile)
	}
	p.Device = ident.NewPrivateKey([32]byte(f.Device))
	p.Index, err = seal.NewIdentity([32]byte(f.Index))
	if err == nil && p.Device.Public() != device {
		err = fmt.Errorf("%w: the keys of another device", ErrProfile)
	}
	return f.Name, p, err
}

// ErrNotInvited says that an invitation is for another machine.
var ErrNotInvited = errkind.New(errkind.Config, "the invitation is for another machine")
