package identity

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
	"holdfast/store/disk"
)

// This file holds how saved keys become a node again.
//
// SPEC: A rebuilt node starts with no votes and with a vote key that was never used, however old the file is.

// Rebuild makes the saved node in a folder that holds none. Like Renew, it gives the node a volume without votes, a
// new vote key and a certificate for that key. It calls complete just before it writes node.toml, by which the folder
// is a node's. If it is interrupted, the same call again finishes it.
func Rebuild(dir string, s Saved, now func() time.Time, complete func() error) (cert ledger.NodeCertificate, err error) {
	if err := checkNoNode(dir); err != nil {
		return cert, err
	}
	unlock, err := nodeconfig.LockFolder(dir)
	if err != nil {
		return cert, err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	if err := checkNoNode(dir); err != nil { // another process was faster
		return cert, err
	}
	if cert, err = rebuildKeys(dir, s, now); err != nil {
		return cert, err
	}
	for _, f := range s.Files[1:] {
		if err := writeSavedFile(dir, f); err != nil {
			return cert, err
		}
	}
	if err := complete(); err != nil {
		return cert, err
	}
	return cert, writeSavedFile(dir, s.Files[0])
}

func rebuildKeys(dir string, s Saved, now func() time.Time) (cert ledger.NodeCertificate, _ error) {
	nodeKey := filepath.Join(dir, NodeKeyName)
	left, _, err := ReadKeyFile(nodeKey, NodeKey)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return cert, err
	case left.Public() != s.Cert.Node:
		return cert, fmt.Errorf("%w: %s has the key of another node", ErrNodeExists, dir)
	}
	maker, err := replacementForSaved(dir, s.Cert)
	if err != nil {
		return cert, err
	}
	if err := writeKeyFile(nodeKey, NodeKey, s.Cert.Name, s.Node); err != nil {
		return cert, err
	}
	// An old certificate cannot tell whether a key that is left here has voted since.
	if err := atomicfile.Destroy(filepath.Join(dir, voteKeyName)); err != nil {
		return cert, err
	}
	c := InitConfig{Dir: dir, Config: s.Config, Operator: s.Operator, OperatorName: s.Cert.Name, Now: now}
	if cert, err = makeVolume(c, s.Cert, maker); err != nil {
		return cert, err
	}
	return cert, SweepKeys(dir)
}

// replacementForSaved also takes the node's own volume once its vote key is gone, as of a disk that has outlived its
// machine. The shards stay.
func replacementForSaved(dir string, old ledger.NodeCertificate) (volumeMaker, error) {
	volume := filepath.Join(dir, nodeconfig.VolumeName)
	marker, unmarked := disk.ReadMarker(volume)
	if unmarked != nil {
		return replacement(dir, old)
	}
	if marker.Node != old.Node {
		return nil, fmt.Errorf("%w: %s is the volume of another node", ErrNodeExists, volume)
	}
	vote, _, unread := ReadKeyFile(filepath.Join(dir, voteKeyName), VoteKey)
	if unread == nil && vote.Public() == marker.Vote && holdsAny(filepath.Join(volume, nodeconfig.LedgerName)) {
		return nil, fmt.Errorf("%w, with its votes and its vote key: %s", ErrVolumeInUse, volume)
	}
	return keepShards, nil
}
