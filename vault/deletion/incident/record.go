package incident

import (
	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
)

var (
	// ErrNotExport says that a file is no export, or of a version that this program does not know.
	ErrNotExport = errkind.New(errkind.Config, "not an incident export")
	// ErrFalse says that an export was altered, or never was true.
	ErrFalse = errkind.New(errkind.Integrity, "the export does not verify")
	// ErrUnsealed says that too few members countersigned an export to rule out that it was
	// shortened. Each original in it is authentic.
	ErrUnsealed = errkind.New(errkind.Integrity, "too few members countersigned the export")
)

const (
	// version covers the record and every byte that is derived from it: a reader derives the
	// page again and compares. Different wording needs a new version beside this one.
	version = 1

	// MaxFile limits an export in either form.
	MaxFile = 256 << 20
)

// envelope is what both forms of an export carry.
type envelope struct {
	V      int64          `cbor:"v"`
	Record []byte         `cbor:"record"`
	Seals  []ident.Signed `cbor:"seals,omitempty"` // one for each of the record's sealers
}

// record holds the originals. Only Sealers, Unheard and Nonce are the exporter's word.
type record struct {
	V           int64          `cbor:"v"`
	Charter     ident.Signed   `cbor:"charter"` // the first
	Successions []ledger.Link  `cbor:"successions,omitempty"`
	Owner       []ledger.Link  `cbor:"owner,omitempty"` // the owner's lane from height 1, without bodies
	Grants      []ident.Signed `cbor:"grants,omitempty"`
	Cases       []signedCase   `cbor:"cases,omitempty"`
	Releases    []signedEnd    `cbor:"releases,omitempty"`
	Snapshots   []ledger.Link  `cbor:"snapshots,omitempty"` // that requests name, without bodies

	Nonce     [16]byte         `cbor:"nonce"`               // of the standings
	Standings []signedStanding `cbor:"standings,omitempty"` // about the last ledger.MaxStates releases

	Unheard []ident.PublicKey `cbor:"unheard,omitempty"` // operators whose lists were not read to the end
	Sealers []ident.PublicKey `cbor:"sealers,omitempty"` // operators
}

// signedCase is a request with the opinions about it.
type signedCase struct {
	Request   ident.Signed   `cbor:"request"`
	Successor ident.Signed   `cbor:"successor,omitzero"`
	Approvals []ident.Signed `cbor:"approvals,omitempty"`
	Vetoes    []ident.Signed `cbor:"vetoes,omitempty"`
}

// signedEnd is the certificate of a release, and that of its undo.
type signedEnd struct {
	Cert ledger.Raw `cbor:"cert"`
	Undo ledger.Raw `cbor:"undo,omitzero"`
}

type signedStanding struct {
	Operator ident.PublicKey `cbor:"operator"`
	Standing ident.Signed    `cbor:"standing"`
}

// sealNonce is the nonce with which members are asked for their heads. Their signed answers
// then bind the whole record to their clocks.
func sealNonce(record []byte) [16]byte {
	sum := ident.SumDagCBOR(record).Hash()
	return [16]byte(sum[:16])
}

// lastOf returns the releases that members are asked about.
func lastOf(releases []release) (ids []ident.CID) {
	for _, r := range releases[max(0, len(releases)-ledger.MaxStates):] {
		ids = append(ids, r.CID())
	}
	return ids
}
