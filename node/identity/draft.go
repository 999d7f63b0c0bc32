package identity

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
)

// LongCertificateLife is ten years, so that the operator's key can be put away.
const LongCertificateLife = 3653 * 24 * time.Hour

// DraftConfig is what a new operator and its node are made of.
type DraftConfig struct {
	Dir         string
	OperatorKey string // a file, which is made if it is missing; keep it outside Dir
	Name        string // the operator's
	// Config needs Network and Capacity. Zone defaults to Name, Listen to [nodeconfig.FreeListen].
	Config nodeconfig.Config
	Now    func() time.Time
}

// Draft is a node that has keys and a certificate, but whose folder is not yet a node's. The keys are on the disk
// before they can be used, so a Begin after a crash or Keep yields the same ones. The folder is locked until
// Commit succeeds, or Discard or Keep is called.
type Draft struct {
	Keyring
	Operator ident.PrivateKey
	Config   nodeconfig.Config // may be completed before Commit, except for Network and Zone

	dir    string
	now    func() time.Time
	made   []string     // what did not exist before Begin, each path before its folder
	unlock func() error // nil once the draft has ended
}

// Begin makes the keys of an operator and its node, and a certificate for ten years. If it fails, it leaves nothing behind.
func Begin(c DraftConfig) (*Draft, error) {
	c.Name = typed.Name(c.Name)
	d := &Draft{Config: c.Config, dir: c.Dir, now: c.Now}
	d.Config.Zone, d.Config.Admin = cmp.Or(c.Config.Zone, c.Name), cmp.Or(c.Config.Admin, nodeconfig.DefaultAdmin)
	if err := d.begin(c); err != nil {
		return nil, errors.Join(fmt.Errorf("make node: %w", err), d.Discard())
	}
	return d, nil
}

func (d *Draft) begin(c DraftConfig) (err error) {
	if !ValidName(c.Name) {
		return ErrName
	}
	if len(d.Config.Listen) == 0 {
		if d.Config.Listen, err = nodeconfig.FreeListen(); err != nil {
			return err
		}
	}
	if err := cmp.Or(checkNew(d.Config), checkNoNode(c.Dir)); err != nil {
		return err
	}
	made := missing(c.OperatorKey)
	for _, name := range []string{NodeKeyName, voteKeyName, CertificateName, nodeconfig.VolumeName, nodeconfig.LockName} {
		made = append(made, missing(filepath.Join(c.Dir, name))...)
	}
	slices.SortFunc(made, func(a, b string) int { return len(b) - len(a) })
	if d.unlock, err = nodeconfig.LockFolder(c.Dir); err != nil {
		return err
	}
	if err := checkNoNode(c.Dir); err != nil { // another process was faster, and all is its own
		return err
	}
	d.made = made
	if err := d.makeKeys(c); err != nil {
		return err
	}
	d.Cert, d.Signed, err = sign(InitConfig{Config: d.Config, Operator: d.Operator, OperatorName: c.Name, Now: c.Now},
		ledger.NodeCertificate{Node: d.Node.Public(), Vote: d.Vote.Public(), Serial: 1}, LongCertificateLife)
	return err
}

func (d *Draft) makeKeys(c DraftConfig) (err error) {
	var name string
	switch d.Operator, name, err = ReadKeyFile(c.OperatorKey, OperatorKey); {
	case errors.Is(err, fs.ErrNotExist):
		d.Operator, err = GenerateKeyFile(c.OperatorKey, OperatorKey, c.Name)
	case err == nil && typed.Name(name) != c.Name:
		err = fmt.Errorf("%w: %s is the key of operator %q, not %q", ErrKeyFile, c.OperatorKey, name, c.Name)
	}
	if err == nil {
		d.Node, err = keyFile(filepath.Join(c.Dir, NodeKeyName), NodeKey, c.Name)
	}
	if err == nil {
		d.Vote, err = keyFile(filepath.Join(c.Dir, voteKeyName), VoteKey, c.Name)
	}
	return err
}

// missing lists a path and its folders, as far as they do not exist.
func missing(path string) (all []string) {
	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		all = append(all, path)
	}
	return all
}

// Commit makes the folder a node's: the volume, the certificate, and at last node.toml.
func (d *Draft) Commit() error {
	err := checkNew(d.Config)
	if d.unlock == nil {
		err = errors.New("the draft has ended")
	}
	if err == nil {
		err = createVolume(filepath.Join(d.dir, nodeconfig.VolumeName), d.Cert.Node, d.Cert.Vote, d.now())
	}
	if err == nil {
		err = writeCertificate(d.dir, d.Signed)
	}
	if err == nil {
		err = nodeconfig.WriteConfig(d.dir, d.Config)
	}
	if err != nil {
		return fmt.Errorf("make node: %w", err)
	}
	return d.Keep()
}

// Keep ends the draft and leaves its keys for the next Begin. It is for keys that others may have accepted.
func (d *Draft) Keep() error {
	unlock := d.unlock
	if d.unlock, d.made = nil, nil; unlock == nil {
		return nil
	}
	return unlock()
}

// Discard ends the draft and removes what it has made, and nothing that was there before. A folder stays if
// something else was put into it. After Commit or Keep it does nothing, so it can be deferred.
func (d *Draft) Discard() (err error) {
	made, lock := d.made, filepath.Join(d.dir, nodeconfig.LockName)
	if checkNoNode(d.dir) != nil { // node.toml was written, although Commit failed
		made = nil
	}
	for _, path := range made {
		if info, gone := os.Lstat(path); gone == nil && path != lock && (!info.IsDir() || path == filepath.Join(d.dir, nodeconfig.VolumeName)) {
			err = errors.Join(err, linkguard.RemoveAll(path))
		}
	}
	err = errors.Join(err, d.Keep())
	for _, path := range made {
		if info, gone := os.Lstat(path); gone == nil && (path == lock || info.IsDir()) {
			_ = linkguard.Remove(path) // it fails for a folder that is not empty
		}
	}
	return err
}
