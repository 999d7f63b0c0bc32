package identity

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
	"holdfast/store/disk"
	"holdfast/store/probe"
)

// ErrVolumeInUse says that a volume was to be replaced that is not lost.
var ErrVolumeInUse = errkind.New(errkind.Invalid, "the volume is still present")

// Renew gives a node, which does not run, a new and empty volume in place of one
// that is lost: with a new vote key, a certificate with the next serial, and a
// marker. Who lost the ledger on a volume must never vote again under the key that
// signed it. Where the ledger alone is lost, the shards stay. It refuses while the volume
// is whole. If it is interrupted, the same call again finishes it.
func Renew(dir string, operator ident.PrivateKey, operatorName string, now func() time.Time) (ledger.NodeCertificate, error) {
	cert, err := renew(InitConfig{Dir: dir, Operator: operator, OperatorName: operatorName, Now: now})
	if err != nil {
		return cert, fmt.Errorf("renew volume: %w", err)
	}
	return cert, nil
}

func renew(c InitConfig) (cert ledger.NodeCertificate, err error) {
	if c.Config, err = nodeconfig.ReadConfig(c.Dir); err != nil {
		return cert, err
	}
	unlock, err := nodeconfig.LockFolder(c.Dir)
	if err != nil {
		return cert, err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	if err := CheckNoMove(c.Dir); err != nil {
		return cert, err
	}
	old, _, err := ReadCertificate(c.Dir)
	if err != nil {
		return cert, err
	}
	if old.Operator != c.Operator.Public() {
		return cert, fmt.Errorf("%w: the node belongs to operator %s", ErrKeyFile, old.Operator)
	}
	maker, err := replacement(c.Dir, old)
	if err != nil {
		return cert, err
	}
	if err := retire(c.Dir, old); err != nil {
		return cert, err
	}
	if cert, err = makeVolume(c, old, maker); err != nil {
		return cert, err
	}
	return cert, SweepKeys(c.Dir)
}

// retire puts the certified vote key out of use. A key that is not the certified
// one was made by a call that was interrupted, and is still new.
func retire(dir string, old ledger.NodeCertificate) error {
	path := filepath.Join(dir, voteKeyName)
	vote, _, err := ReadKeyFile(path, VoteKey)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case vote.Public() != old.Vote:
		return nil
	}
	return linkguard.Rename(path, fmt.Sprintf("%s%s%d", path, retiredMark, old.Serial))
}

// retiredMark stands between the name of a vote key's file and the serial of its last
// certificate.
const retiredMark = ".retired-"

// SweepKeys destroys vote keys that are out of use, and what interrupted writers have left
// of others. The caller holds the folder's lock, and the certificate is for the key in use:
// from then on nothing may be signed with an earlier one, since its votes are lost. Until
// then a key that was put out of use stays.
func SweepKeys(dir string) error {
	folder := filepath.Dir(filepath.Join(dir, voteKeyName))
	entries, err := os.ReadDir(folder)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), filepath.Base(voteKeyName)+retiredMark) {
			err = errors.Join(err, atomicfile.Destroy(filepath.Join(folder, e.Name())))
		}
	}
	return errors.Join(err, atomicfile.RemoveTemp(folder))
}

// CheckVacant refuses a folder with anything that a used volume may hold. What an
// interrupted disk.Create leaves is allowed: that call looks into it itself.
func CheckVacant(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range entries {
		switch name := e.Name(); {
		case name == "shards", name == "tmp", name == "quarantine", name == "trash", name == "index.db", name == "lost+found", name == probe.ReserveName:
		case strings.HasPrefix(name, "."+disk.MarkerName+".") && strings.HasSuffix(name, ".tmp"):
		default:
			return fmt.Errorf("%w: %s is in the way", ErrVolumeInUse, filepath.Join(dir, name))
		}
	}
	return nil
}
