package firstupload

import (
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/offsite/layout"
)

const label ident.Label = "first-upload"

const (
	version = 1

	// MaxEntries is how many entries a note may name.
	MaxEntries = 16
	// maxSize is the largest object that a friend takes below layout.Probes.
	maxSize = 4 << 10
)

// ErrUnfinished says that a copy lacks a snapshot that its note names.
var ErrUnfinished = errors.New("the first upload to this copy has not finished")

var errTooLarge = errors.New("the note of a first upload is too large")

// Name returns the name of a vault's note. It has the form of a probe's, which every friend's machine accepts.
func Name(vault ident.CID) string { return nameFor("holdfast first upload ", vault) }

// SpareName returns the name of the note's spare, which has the same form.
func SpareName(vault ident.CID) string { return nameFor("holdfast first upload spare ", vault) }

func namesOf(vault ident.CID) []string { return []string{Name(vault), SpareName(vault)} }

func nameFor(purpose string, vault ident.CID) string {
	const letters = 26
	sum := sha256.Sum256([]byte(purpose + vault.Hex()))
	return layout.Probes + "holdfast-" + base32.StdEncoding.EncodeToString(sum[:])[:letters]
}

type statement struct {
	V       int64        `cbor:"v"`
	Grant   ident.Signed `cbor:"grant"`
	Entries []ident.CID  `cbor:"entries,omitempty"`
}

// Signer is a device of a vault.
type Signer struct {
	Vault  ident.CID
	Owner  ident.PublicKey
	Device ident.PrivateKey
	Grant  ident.Signed
}

// Sign returns the file of a note. A note without entries says that the upload has finished.
func (s Signer) Sign(entries []ident.CID) ([]byte, error) {
	object, err := wire.Encode(statement{V: version, Grant: s.Grant, Entries: entries})
	if err != nil {
		return nil, err
	}
	file, err := wire.Encode(s.Device.Sign(label, s.Vault, object))
	if len(file) > maxSize || len(entries) > MaxEntries {
		return nil, errTooLarge
	}
	return file, err
}

// Note is a verified note. The zero value stands for a copy without one.
type Note struct {
	File    []byte
	Entries []ident.CID
	// Exists is also true if the copy got its note only after the time that was asked for.
	Exists bool
}

// isOpen reports whether the note announces an upload, and not its end.
func (n Note) isOpen() bool { return len(n.Entries) > 0 }

// parse accepts a note only from a device that the vault's owner has granted.
func parse(file []byte, vault ident.CID, owner ident.PublicKey) (Note, error) {
	var signed ident.Signed
	var said statement
	if err := wire.Decode(file, &signed); err != nil {
		return Note{}, err
	}
	if err := wire.DecodeVersion(signed.Object, version, &said); err != nil {
		return Note{}, err
	}
	if len(file) > maxSize || len(said.Entries) > MaxEntries {
		return Note{}, errTooLarge
	}
	grant, err := ledger.VerifyGrant(said.Grant, owner, vault)
	if err != nil {
		return Note{}, err
	}
	if err := signed.Verify(grant.Device, label, vault); err != nil {
		return Note{}, err
	}
	return Note{File: file, Entries: said.Entries, Exists: true}, nil
}

// Awaited returns the note's entries that a copy has neither as a file nor as a spare.
func (n Note) Awaited(has func(layout.Object) bool) []ident.CID {
	return slices.DeleteFunc(slices.Clone(n.Entries), func(id ident.CID) bool {
		entry := layout.Object{Kind: layout.Entry, ID: id}
		return has(entry) || has(entry.AsSpare())
	})
}
