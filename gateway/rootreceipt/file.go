package rootreceipt

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/ipfs/go-cid"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/vault/replica/history"
)

const (
	magic               = "hfroot1\x00"
	label   ident.Label = "ipfs-root"
	version             = 1

	maxStatement = 4 << 10
)

// Statement is a device's word that one of its bucket commits has all blocks of a root.
type Statement struct {
	V      int64     `cbor:"v"`
	Entry  ident.CID `cbor:"entry"`
	Root   string    `cbor:"root"`
	Blocks int64     `cbor:"blocks"`
	Bytes  int64     `cbor:"bytes"`
}

type document struct {
	V         int64        `cbor:"v"`
	Receipt   []byte       `cbor:"receipt"`
	Statement ident.Signed `cbor:"statement"`
}

// Shown is what the receipt of a root shows.
type Shown struct {
	Commit    ledger.Shown
	Statement Statement
}

// Is reports whether a file begins like the receipt of a root.
func Is(file []byte) bool { return bytes.HasPrefix(file, []byte(magic)) }

// Digest returns what is recorded in a transaction: 0x and the file's SHA-256 in hexadecimal.
func Digest(file []byte) string { return fmt.Sprintf("0x%x", sha256.Sum256(file)) }

func encode(p ledger.Proof, s Statement, device ident.PrivateKey, vault ident.CID) ([]byte, error) {
	s.V = version
	receipt, err := p.Encode()
	if err != nil {
		return nil, err
	}
	data, err := wire.Encode(document{version, receipt, device.Sign(label, vault, wire.MustEncode(s))})
	return append([]byte(magic), data...), err
}

// Verify checks a file by itself. The error wraps ledger.ErrNotProof or ledger.ErrProof.
func Verify(file []byte) (Shown, error) {
	var d document
	if !Is(file) || len(file) > ledger.MaxProof {
		return Shown{}, ledger.ErrNotProof
	}
	if err := wire.DecodeVersion(file[len(magic):], version, &d); errors.Is(err, ledger.ErrVersion) {
		return Shown{}, fmt.Errorf("%w: %w", ledger.ErrNotProof, err)
	} else if err != nil {
		return Shown{}, fmt.Errorf("%w: it was cut off or altered: %w", ledger.ErrProof, err)
	}
	p, err := ledger.ParseProof(d.Receipt)
	if err != nil {
		return Shown{}, err
	}
	commit, err := p.Verify()
	if err != nil {
		return Shown{}, err
	}
	s, err := readStatement(d.Statement, commit)
	if err != nil {
		return Shown{}, fmt.Errorf("%w: the statement about the root: %w", ledger.ErrProof, err)
	}
	return Shown{commit, s}, nil
}

func readStatement(signed ident.Signed, commit ledger.Shown) (s Statement, err error) {
	if len(signed.Object) > maxStatement {
		return s, ledger.ErrTooLarge
	}
	// SPEC: the statement is signed by the entry's lane, and names that entry
	if err := signed.Verify(commit.Entry.Lane, label, commit.Chain.ID()); err != nil {
		return s, err
	}
	if err := wire.DecodeVersion(signed.Object, version, &s); err != nil {
		return s, err
	}
	if s.Entry != commit.Entry.CID() {
		return s, errors.New("it is about another entry")
	}
	if !(history.Link{Entry: commit.Entry}).IsBucketCommit() {
		return s, errors.New("its entry is no bucket commit")
	}
	if _, err := cid.Decode(s.Root); err != nil || s.Blocks < 1 || s.Bytes < 0 {
		return s, errors.New("it names no root with blocks")
	}
	return s, nil
}
