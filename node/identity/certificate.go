package identity

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
)

// The files of a node's folder, beside node.toml.
const (
	NodeKeyName     = "keys/node.key"
	voteKeyName     = "keys/vote.key"
	CertificateName = "certificate"
	certificateMax  = ledger.MaxSmall + 1<<10
)

// CertificateLife is how long a node's certificate is good for.
const CertificateLife = 365 * 24 * time.Hour

// What can be wrong with the files that make up a node's identity.
var (
	ErrDamagedKey         = errors.New("a key of the node is damaged")
	ErrDamagedCertificate = errors.New("the node's certificate is damaged")
)

// Keyring is what stands in a node's folder beside the volume.
type Keyring struct {
	Node, Vote ident.PrivateKey
	Cert       ledger.NodeCertificate
	Signed     ident.Signed
}

// ReadKeys reads the keys and the certificate, and checks that they belong together.
func ReadKeys(dir string) (k Keyring, err error) {
	if k, err = readPrivateKeys(dir); err != nil {
		return k, err
	}
	if k.Cert, k.Signed, err = ReadCertificate(dir); err != nil {
		return k, err
	}
	if k.Cert.Node != k.Node.Public() || k.Cert.Vote != k.Vote.Public() {
		return k, fmt.Errorf("%w: %s", ErrUnfinished, dir)
	}
	return k, nil
}

func readPrivateKeys(dir string) (k Keyring, err error) {
	if err := CheckNoMove(dir); err != nil {
		return k, err
	}
	if k.Node, _, err = ReadKeyFile(filepath.Join(dir, NodeKeyName), NodeKey); err == nil {
		k.Vote, _, err = ReadKeyFile(filepath.Join(dir, voteKeyName), VoteKey)
	}
	if errors.Is(err, ErrKeyFile) {
		err = fmt.Errorf("%w: %w", ErrDamagedKey, err)
	}
	return k, err
}

// ReadCertificate reads and verifies the certificate of the node in dir, expired or not. Without
// one it returns ErrNoCertificate.
func ReadCertificate(dir string) (ledger.NodeCertificate, ident.Signed, error) {
	var signed ident.Signed
	path := filepath.Join(dir, CertificateName)
	data, err := nodeconfig.ReadFile(path, certificateMax)
	if errors.Is(err, fs.ErrNotExist) {
		return ledger.NodeCertificate{}, signed, fmt.Errorf("%w: %s", ErrNoCertificate, dir)
	}
	if err != nil {
		return ledger.NodeCertificate{}, signed, fmt.Errorf("read certificate: %w", err)
	}
	if err := wire.Decode(data, &signed); err != nil {
		return ledger.NodeCertificate{}, signed, fmt.Errorf("%w: read certificate %s: %w", ErrDamagedCertificate, path, err)
	}
	cert, err := ledger.VerifyNodeCertificate(signed)
	if err != nil {
		return cert, signed, fmt.Errorf("%w: read certificate %s: %w", ErrDamagedCertificate, path, err)
	}
	return cert, signed, nil
}

// LifeAfter returns how long the certificate that follows one is good for: as long as that one, and at least a year.
func LifeAfter(old ledger.NodeCertificate) time.Duration {
	return max(CertificateLife, ledger.Time(old.Expires).Sub(ledger.Time(old.Issued)))
}

// sign has the operator sign a certificate with the keys and the serial of a given one.
func sign(c InitConfig, cert ledger.NodeCertificate, life time.Duration) (ledger.NodeCertificate, ident.Signed, error) {
	now := c.Now()
	signed, err := ledger.SignNodeCertificate(c.Operator, ledger.NodeCertificate{
		Network: c.Config.Network, Zone: typed.Name(c.Config.Zone), Name: c.OperatorName,
		Node: cert.Node, Vote: cert.Vote, Serial: cert.Serial,
		Issued: ledger.Millis(now), Expires: ledger.Millis(now.Add(life)),
	})
	if err != nil {
		return ledger.NodeCertificate{}, signed, err
	}
	cert, err = ledger.VerifyNodeCertificate(signed)
	return cert, signed, err
}

// certify has the operator sign the certificate that follows old, and keeps it. Before the first one, old has only Node.
func certify(c InitConfig, old ledger.NodeCertificate, vote ident.PublicKey) (ledger.NodeCertificate, error) {
	cert, signed, err := sign(c, ledger.NodeCertificate{Node: old.Node, Vote: vote, Serial: old.Serial + 1}, LifeAfter(old))
	if err == nil {
		err = writeCertificate(c.Dir, signed)
	}
	if err != nil {
		return ledger.NodeCertificate{}, fmt.Errorf("certify node: %w", err)
	}
	return cert, nil
}

func writeCertificate(dir string, signed ident.Signed) error {
	data, err := wire.Encode(signed)
	if err != nil {
		return fmt.Errorf("write certificate: %w", err)
	}
	if err := atomicfile.WriteOwned(filepath.Join(dir, CertificateName), data, 0o600); err != nil {
		return fmt.Errorf("write certificate: %w", err)
	}
	return nil
}

// Recertify gives a node a certificate for the same keys with the next serial and a new time,
// and returns it. A node that is running takes it as after Install.
func Recertify(dir string, operator ident.PrivateKey, operatorName string, now func() time.Time) (cert ledger.NodeCertificate, err error) {
	config, err := nodeconfig.ReadConfig(dir)
	if err != nil {
		return cert, fmt.Errorf("renew certificate: %w", err)
	}
	switch unlock, locked := nodeconfig.LockFolder(dir); {
	case locked == nil:
		defer func() { err = errors.Join(err, unlock()) }()
	case !errors.Is(locked, nodeconfig.ErrRunning): // a running node's lock keeps its keys from being replaced just as well
		return cert, fmt.Errorf("renew certificate: %w", locked)
	}
	k, err := ReadKeys(dir)
	if err != nil {
		return cert, fmt.Errorf("renew certificate: %w", err)
	}
	if k.Cert.Operator != operator.Public() {
		return cert, fmt.Errorf("renew certificate: %w: the node belongs to operator %s", ErrKeyFile, k.Cert.Operator)
	}
	c := InitConfig{Dir: dir, Config: config, Operator: operator, OperatorName: operatorName, Now: now}
	return certify(c, k.Cert, k.Cert.Vote)
}
