package dblog

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/lazy"
	"holdfast/internal/wire"
)

// The limits of a record.
const (
	MaxData   = 4 << 20 // bytes of the log
	MaxPieces = 256
	MaxMarks  = 3600
	MaxRecord = MaxData + maxHead + lengthSize // a larger object is no record

	maxHead    = 1 << 20
	maxHost    = 255
	lengthSize = 4
	version    = 1
)

// Record has the next bytes of a log, and the log's positions at the ends of some seconds.
type Record struct {
	Version uint64 `cbor:"v"`
	Host    string `cbor:"host"`
	Server  Server `cbor:"server"`
	Prev    Link   `cbor:"prev,omitzero"` // zero in the first record of a chain

	Start  Position `cbor:"start"` // where the predecessor ends
	Pieces []Piece  `cbor:"pieces,omitempty"`
	Data   []byte   `cbor:"-"` // of all pieces

	// First is the second of the first mark, in Unix time. A record without marks has the time of its making.
	First int64      `cbor:"first"`
	Marks []Position `cbor:"marks,omitempty"` // of successive seconds
	// Only a record with marks has these. Since is the first second of the present span.
	Base  Base  `cbor:"base,omitzero"`
	Since int64 `cbor:"since,omitempty"`
}

// Link names a record.
type Link struct {
	Key  string `cbor:"key"`
	Hash []byte `cbor:"hash"` // SHA-256 of the whole object
}

// Piece says which bytes of a file a record has.
type Piece struct {
	At     Position `cbor:"at"`
	Length int64    `cbor:"length"`
}

// Base is a snapshot to which the log from the start of a file on applies.
type Base struct {
	Snapshot  string `cbor:"snapshot"`
	FirstFile string `cbor:"file"`
}

// Object is a record as a bucket has it.
type Object struct {
	Key  string
	Body []byte
	Hash [sha256.Size]byte
}

// Link returns what the next record names.
func (o Object) Link() Link { return Link{o.Key, o.Hash[:]} }

// End returns the position behind the record's bytes.
func (r Record) End() Position {
	if len(r.Pieces) == 0 {
		return r.Start
	}
	last := r.Pieces[len(r.Pieces)-1]
	return r.Server.Advance(last.At, last.Length)
}

func (r Record) label() label { return label{r.First, int64(len(r.Marks)), hostTag(r.Host)} }

// Encode gives a record its version and a new key. It refuses what a reader would.
func Encode(r Record) (Object, error) {
	r.Version = version
	if err := r.check(); err != nil {
		return Object{}, fmt.Errorf("make a record of the log: %w", err)
	}
	head, err := wire.Encode(r)
	if err != nil {
		return Object{}, fmt.Errorf("make a record of the log: %w", err)
	}
	body := slices.Concat(binary.BigEndian.AppendUint32(nil, uint32(len(head))), head, r.Data)
	return Object{r.label().newKey(), body, sha256.Sum256(body)}, nil
}

// Decode reads the record under a key. Its Data is a part of body.
func Decode(key string, body []byte) (Record, error) {
	if len(body) < lengthSize || len(body) > MaxRecord {
		return Record{}, fmt.Errorf("a record cannot have %d bytes", len(body))
	}
	length, rest := int64(binary.BigEndian.Uint32(body)), body[lengthSize:]
	if length > maxHead || length > int64(len(rest)) {
		return Record{}, fmt.Errorf("its head cannot have %d bytes", length)
	}
	var r Record
	if err := wire.DecodeVersion(rest[:length], version, &r); err != nil {
		return Record{}, fmt.Errorf("read its head: %w", err)
	}
	r.Data = rest[length:]
	if err := r.check(); err != nil {
		return Record{}, err
	}
	if named, isKey := parseKey(key); !isKey || named != r.label() {
		return Record{}, errors.New("its key does not describe it")
	}
	return r, nil
}

func (r Record) check() error {
	if r.Host == "" || len(r.Host) > maxHost {
		return fmt.Errorf("the name of its host must have 1 to %d bytes", maxHost)
	}
	if err := r.Server.Check(); err != nil {
		return err
	}
	if err := r.Prev.check(); err != nil {
		return err
	}
	if err := r.checkPieces(); err != nil {
		return err
	}
	return r.checkMarks()
}

func (l Link) isZero() bool { return l.Key == "" && len(l.Hash) == 0 }

func (l Link) check() error {
	if l.isZero() {
		return nil
	}
	if _, isKey := parseKey(l.Key); !isKey || len(l.Hash) != sha256.Size {
		return errors.New("its predecessor's key or hash is not valid")
	}
	return nil
}

func (l Link) names(key string, hash [sha256.Size]byte) bool {
	return l.Key == key && bytes.Equal(l.Hash, hash[:])
}

func (r Record) checkPieces() error {
	if len(r.Pieces) > MaxPieces || len(r.Data) > MaxData {
		return errors.New("it has too many pieces or bytes")
	}
	if err := r.Server.CheckPosition(r.Start); err != nil {
		return err
	}
	end, total := r.Start, int64(0)
	for _, p := range r.Pieces {
		if p.Length <= 0 || p.Length > MaxData {
			return fmt.Errorf("a piece cannot have %d bytes", p.Length)
		}
		if !r.Server.continues(end, p.At) {
			return fmt.Errorf("it lacks the bytes after %s", end)
		}
		end = r.Server.Advance(p.At, p.Length)
		if err := r.Server.CheckPosition(end); err != nil {
			return err
		}
		total += p.Length
	}
	if total != int64(len(r.Data)) {
		return fmt.Errorf("its pieces have %d bytes, and its data %d", total, len(r.Data))
	}
	return nil
}

var validSnapshot = lazy.Regexp(`^[0-9a-z]{1,128}$`)

func (r Record) checkMarks() error {
	if len(r.Marks) == 0 {
		return nil
	}
	if len(r.Marks) > MaxMarks || !slices.IsSortedFunc(r.Marks, Position.Compare) {
		return errors.New("its marks are too many, or fall")
	}
	if r.Since <= 0 || r.Since > r.First {
		return errors.New("its span does not begin before its marks")
	}
	if !validSnapshot().MatchString(r.Base.Snapshot) {
		return errors.New("it has marks, and names no base")
	}
	first := Position{File: r.Base.FirstFile}
	if err := r.Server.CheckPosition(first); err != nil {
		return err
	}
	if r.Marks[0].Compare(first) < 0 {
		return errors.New("it has a mark from before its base")
	}
	for _, mark := range slices.Compact(slices.Clone(r.Marks)) {
		if !r.reaches(mark) {
			return errors.New("it has a mark outside its bytes")
		}
	}
	return nil
}

// reaches reports whether a position is the record's start, or follows one of its bytes.
func (r Record) reaches(p Position) bool {
	return p == r.Start || slices.ContainsFunc(r.Pieces, func(piece Piece) bool {
		length := p.Offset - piece.At.Offset
		isInside := p.File == piece.At.File && length > 0 && length < piece.Length
		return isInside || p == r.Server.Advance(piece.At, piece.Length)
	})
}
