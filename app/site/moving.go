package site

import (
	"errors"
	"io/fs"
	"path/filepath"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/participants"
	"holdfast/p2p/network/pass"
)

// This file holds how a machine's place in a closed network moves with its node.
//
// SPEC: The pass of the node's operator travels as `keys/pass`, and goes to a new home that has none.

const packedLimit = 4 << 10

func (s Site) packedPass() string { return filepath.Join(s.Dir, identity.KeysName, "pass") }

// PackPass puts the home's pass among the node's keys, if it is that of the node's operator. The home keeps it too.
// A sealed folder stays as it is.
func (s Site) PackPass() error {
	exported, err := s.operatorsPass()
	if err != nil || exported == nil || identity.IsSealed(s.Dir) {
		return err
	}
	return atomicfile.WriteOwned(s.packedPass(), exported, 0o600)
}

// operatorsPass exports the home's pass. It returns nil unless that is the pass of the node's operator.
func (s Site) operatorsPass() ([]byte, error) {
	k, none := s.open()
	cert, _, unread := identity.ReadCertificate(s.Dir)
	areRead := none == nil && unread == nil
	isOfNode := areRead && k.withNode && k.Self == cert.Operator
	if !isOfNode {
		return nil, nil
	}
	return k.Export()
}

// UnpackPass gives the home the pass that has come with the node, and returns the network's name; empty if none has come.
// The pass stays with the node if the home cannot take it.
func (s Site) UnpackPass() (networkName string, err error) {
	exported, err := nodeconfig.ReadFile(s.packedPass(), packedLimit)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	l, unlisted := participants.Read(s.Dir)
	cert, _, uncertified := identity.ReadCertificate(s.Dir)
	config, unset := nodeconfig.ReadConfig(s.Dir)
	if err := errors.Join(err, unlisted, uncertified, unset); err != nil {
		return "", err
	}
	if err := pass.Import(s.Home, exported, l, cert.Operator, config.Bootstrap); err != nil {
		return "", err
	}
	return l.Name(), linkguard.Remove(s.packedPass())
}
