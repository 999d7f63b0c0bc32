package logs

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// StatementLabel is the label under which a node signs a Statement. Its scope is the vault.
const StatementLabel = "log-statement"

// Limits of a Statement.
const (
	MaxStatement = 32 << 10 // bytes of its file
	MaxStated    = 256      // files that it names
)

const (
	statementVersion = 1
	firstStatement   = 1 << 62 // no log has so high a number
)

// ErrStatement says that a file is not the statement that its name promises.
var ErrStatement = errors.New("not a valid statement about logs")

// Statement is a node's word that it takes no more appends of an epoch, and that its logs of that epoch end with these
// files. It travels and is stored as one more copy, so a member or gateway that knows no statements is not in its way.
type Statement struct {
	V           int64           `cbor:"v"`
	Lane        ident.PublicKey `cbor:"lane"`
	Epoch       uint64          `cbor:"epoch"`
	Node        ident.PublicKey `cbor:"node"`
	Certificate ident.Signed    `cbor:"cert"`  // the node's; it is not verified here
	Files       []StatedFile    `cbor:"files"` // in ascending order
}

// StatedFile is one row of one log.
type StatedFile struct {
	Number  uint64  `cbor:"number"`
	Row     int     `cbor:"row"`
	Size    int64   `cbor:"size"`
	Written int64   `cbor:"written"`
	Copy    [8]byte `cbor:"copy"`
}

// Stated describes a log's file, whose bytes are data.
func Stated(f File, data []byte) StatedFile {
	stated := StatedFile{Number: f.Number, Row: f.Row, Size: f.Size, Written: f.Written}
	binary.BigEndian.PutUint64(stated.Copy[:], CopyOf(ident.SumRaw(data).Hash()))
	return stated
}

// StatementName returns the name of a node's statements about an epoch, without its Copy.
func StatementName(lane ident.PublicKey, epoch uint64, node ident.PublicKey) Name {
	return Name{Lane: lane, Epoch: epoch, Number: firstStatement | binary.BigEndian.Uint64(node[:])>>2, Row: MaxRow}
}

// IsStatement reports whether the name is that of a Statement, and not of a log.
func (n Name) IsStatement() bool { return n.Copy != 0 && n.Number >= firstStatement }

// Original returns the name of the file that a copy was made from.
func (n Name) Original() Name {
	n.Copy = 0
	return n
}

// NameOf returns the name that a file's copies have.
func (s Statement) NameOf(f StatedFile) Name {
	return Name{Lane: s.Lane, Epoch: s.Epoch, Number: f.Number, Row: f.Row, Copy: binary.BigEndian.Uint64(f.Copy[:])}
}

// Names reports whether a copy is one of the stated files.
func (s Statement) Names(n Name, size int64) bool {
	return slices.ContainsFunc(s.Files, func(f StatedFile) bool { return f.Size == size && s.NameOf(f) == n })
}

func (s Statement) valid() bool {
	if len(s.Files) == 0 || len(s.Files) > MaxStated {
		return false
	}
	var before Name
	for _, f := range s.Files {
		n := s.NameOf(f)
		if !n.Valid() || n.Copy == 0 || n.IsStatement() {
			return false
		}
		if f.Size <= 0 || f.Size > MaxSize || n.Original().Compare(before) <= 0 {
			return false
		}
		before = n.Original()
	}
	return true
}

// SignStatement returns the file of a statement, and its name. It sets V and Node.
func SignStatement(node ident.PrivateKey, vault ident.CID, s Statement) (Name, []byte, error) {
	s.V, s.Node = statementVersion, node.Public()
	if !s.valid() {
		return Name{}, nil, fmt.Errorf("sign a statement about %d logs: %w", len(s.Files), ErrStatement)
	}
	object, err := wire.Encode(s)
	if err != nil {
		return Name{}, nil, fmt.Errorf("sign a statement about logs: %w", err)
	}
	file := wire.MustEncode(node.Sign(StatementLabel, vault, object))
	name := StatementName(s.Lane, s.Epoch, s.Node)
	name.Copy = CopyOf(ident.SumRaw(file).Hash())
	return name, file, nil
}

// VerifyStatement returns the statement in a file of that name, or ErrStatement.
func VerifyStatement(vault ident.CID, name Name, file []byte) (Statement, error) {
	var signed ident.Signed
	if len(file) > MaxStatement || wire.Decode(file, &signed) != nil {
		return Statement{}, ErrStatement
	}
	// A statement has one encoding, or another node could use up its signer's limits with variants.
	if !bytes.Equal(wire.MustEncode(signed), file) {
		return Statement{}, ErrStatement
	}
	var s Statement
	if wire.DecodeVersion(signed.Object, statementVersion, &s) != nil || !s.valid() {
		return Statement{}, ErrStatement
	}
	if StatementName(s.Lane, s.Epoch, s.Node) != name.Original() || signed.Verify(s.Node, StatementLabel, vault) != nil {
		return Statement{}, ErrStatement
	}
	return s, nil
}
