package identity

import (
	"bytes"
	"errors"
	"fmt"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
)

// This file holds the format of the file with a node's saved keys.
//
// SPEC: The file has no vote key, no vote and no open invitation.

const (
	// SavedLimit is the largest file of saved keys. The list of participants can take 18 MiB.
	SavedLimit   = 32 << 20
	savedMagic   = "holdfast saved node keys\n\x00"
	savedVersion = 1
)

// What can be wrong with a file of saved keys.
var (
	ErrNotSaved     = errkind.New(errkind.Config, "not a file with a node's saved keys")
	ErrSavedDamaged = errkind.New(errkind.Config, "the saved keys are damaged")
)

// Saved is all that a node's rebuild needs. It is secret.
type Saved struct {
	Operator, Node ident.PrivateKey
	Cert           ledger.NodeCertificate
	Config         nodeconfig.Config // as Files has it
	Files          []SavedFile       // node.toml comes first

	Place
	signed ident.Signed
}

// Place is where a node stands in its network. This package carries it unread.
type Place struct {
	Neighbours []p2p.Listing `cbor:"neighbours,omitempty"`
	List       []byte        `cbor:"list,omitempty"` // of a closed network's participants
	Pass       []byte        `cbor:"pass,omitempty"` // the operator's, if the machine had it
}

type savedRecord struct {
	V        int64                `cbor:"v"`
	Operator [ident.SeedSize]byte `cbor:"operator"`
	Node     [ident.SeedSize]byte `cbor:"node"`
	Cert     ident.Signed         `cbor:"cert"`
	Files    []SavedFile          `cbor:"files"`
	Place    Place                `cbor:"place"`
}

// Gather reads the keys and the files of the node in dir, which may run. The caller adds the Place.
func Gather(dir string, operator ident.PrivateKey) (s Saved, err error) {
	if s.Config, err = nodeconfig.ReadConfig(dir); err != nil {
		return s, err
	}
	k, err := ReadKeys(dir)
	if err != nil {
		return s, err
	}
	if k.Cert.Operator != operator.Public() {
		return s, fmt.Errorf("%w: the node belongs to operator %s", ErrKeyFile, k.Cert.Operator)
	}
	s.Operator, s.Node, s.Cert, s.signed = operator, k.Node, k.Cert, k.Signed
	s.Files, err = ReadSavedFiles(dir, s.Config)
	return s, err
}

// Encode returns the content of the file. It returns nothing that ParseSaved would refuse.
func (s Saved) Encode() ([]byte, error) {
	record, err := wire.Encode(savedRecord{savedVersion, s.Operator.Seed(), s.Node.Seed(), s.signed, s.Files, s.Place})
	if err != nil {
		return nil, err
	}
	p := sealSaved(record)
	if _, err := ParseSaved(p); err != nil {
		return nil, err
	}
	return p, nil
}

func sealSaved(record []byte) []byte {
	return bytes.Join([][]byte{[]byte(savedMagic), ident.SumRaw(record).Bytes(), record}, nil)
}

// BeginsAsSaved reports whether a file with this beginning holds saved keys, whole or damaged.
func BeginsAsSaved(start []byte) bool { return bytes.HasPrefix(start, []byte(savedMagic)) }

// ParseSaved checks the file's checksum, that its keys belong together, and the names of its files.
func ParseSaved(p []byte) (Saved, error) {
	if !BeginsAsSaved(p) {
		return Saved{}, ErrNotSaved
	}
	s, err := parseSaved(p)
	switch {
	case errors.Is(err, wire.ErrVersion):
		return Saved{}, err
	case err != nil:
		return Saved{}, fmt.Errorf("%w: %v", ErrSavedDamaged, err) //nolint:errorlint // the cause's hint would be about another file
	}
	return s, nil
}

func parseSaved(p []byte) (s Saved, err error) {
	if len(p) > SavedLimit {
		return s, fmt.Errorf("the file is longer than %d MiB", SavedLimit>>20)
	}
	record := p[min(len(p), len(savedMagic)+ident.CIDSize):]
	if !bytes.Equal(p, sealSaved(record)) {
		return s, errors.New("the checksum is wrong")
	}
	var r savedRecord
	if err := wire.DecodeVersion(record, savedVersion, &r); err != nil {
		return s, err
	}
	s = Saved{Operator: ident.NewPrivateKey(r.Operator), Node: ident.NewPrivateKey(r.Node), Files: r.Files, Place: r.Place, signed: r.Cert}
	if s.Cert, err = ledger.VerifyNodeCertificate(r.Cert); err != nil {
		return s, err
	}
	if s.Cert.Operator != s.Operator.Public() || s.Cert.Node != s.Node.Public() {
		return s, errors.New("the certificate is for other keys")
	}
	if !ValidName(s.Cert.Name) {
		return s, ErrName
	}
	if s.Config, err = configOf(r.Files); err != nil {
		return s, err
	}
	if s.Config.Network != s.Cert.Network {
		return s, errors.New("the certificate is for another network")
	}
	return s, nil
}
