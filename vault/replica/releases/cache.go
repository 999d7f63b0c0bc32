package releases

import (
	"path/filepath"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/vault/local"
)

// releasesFile is the form in which a Set is cached.
type releasesFile struct {
	V        int64          `cbor:"v"`
	Seen     []releasesSeen `cbor:"seen"`
	Released []releasedFile `cbor:"released"`
	Requests []ident.Signed `cbor:"requests"`

	Members  ident.CID   `cbor:"members,omitzero"` // as in archive
	Pieces   []ident.CID `cbor:"pieces,omitempty"`
	Finished []byte      `cbor:"finished,omitempty"`
}

type releasesSeen struct {
	Node ident.PublicKey `cbor:"node"`
	Seq  int64           `cbor:"seq"`
}

type releasedFile struct {
	Cert      ledger.Raw `cbor:"cert"`
	Undo      ledger.Raw `cbor:"undo,omitzero"`
	Certified int64      `cbor:"certified,omitempty"` // ms; absent in version 1
	Latest    int64      `cbor:"latest,omitempty"`
	Stands    bool       `cbor:"stands,omitempty"` // as in worth
	Undone    bool       `cbor:"undone,omitempty"`
	Withheld  bool       `cbor:"withheld,omitempty"`
}

const (
	releasesName = "releases"
	// A reader of version 1 would take the file for complete without its finished releases.
	releasesVersion = 2
	releasesLimit   = 1 << 30
)

func (r *Set) piecesPath() string { return filepath.Join(filepath.Dir(r.path), piecesName) }

// Load takes the file in. If a part is missing, the members are asked for everything again.
func (r *Set) Load(charters CharterBy) {
	var f releasesFile
	p, ok := local.ReadTagged(r.path, r.Key, releasesLimit)
	if !ok || wire.DecodeVersion(p, releasesVersion, &f) != nil && wire.DecodeVersion(p, 1, &f) != nil {
		return
	}
	for _, c := range f.Released {
		if !r.restore(c, charters) {
			return
		}
	}
	wanted := r.wanted()
	for _, signed := range f.Requests {
		if k, err := ledger.NewCase(ledger.Case{Request: signed}); err == nil && r.explain(wanted, signed) {
			r.asked[signed.CID()] = k.Asked()
		}
	}
	if a := (&archive{members: f.Members, tail: f.Finished}); a.load(r.piecesPath(), f.Pieces) {
		r.archive, r.concluded = a, nil
		for _, s := range f.Seen {
			r.seen[s.Node] = s.Seq
		}
	}
	r.Conclude()
}

// restore is Add for a release from the file, whose certificate was verified when it came.
func (r *Set) restore(c releasedFile, charters CharterBy) bool {
	said, err := ledger.ReadReleaseCertificate(c.Cert)
	if _, known := charters(said.Charter); err != nil || !known {
		return false
	}
	if c.Certified != 0 {
		r.Certs[said.CID()] = &Release{Cert: c.Cert, Content: said, Segments: len(said.Segments), Certified: ledger.Time(c.Certified), latest: ledger.Time(c.Latest)}
	}
	if c.Certified == 0 || c.Undo != nil {
		if _, err := r.Add(c.Cert, c.Undo, charters); err != nil {
			return false
		}
	}
	r.Certs[said.CID()].Worth = worth{stands: c.Stands, undone: c.Undone, Withheld: c.Withheld}
	return true
}

// Save writes the file. A failure costs a download later, no more.
func (r *Set) Save() {
	if linkguard.MkdirAll(filepath.Dir(r.path), 0o700) != nil {
		return
	}
	f := releasesFile{
		V: releasesVersion, Seen: []releasesSeen{}, Released: []releasedFile{}, Requests: []ident.Signed{},
		Members: r.archive.members, Pieces: r.archive.save(r.piecesPath()), Finished: r.archive.tail,
	}
	for node, seq := range r.seen {
		f.Seen = append(f.Seen, releasesSeen{node, seq})
	}
	saved := map[ident.CID]bool{}
	for _, c := range r.Certs {
		if c.Cert == nil {
			continue
		}
		f.Released = append(f.Released, releasedFile{
			c.Cert, c.Undo, ledger.Millis(c.Certified), ledger.Millis(c.latest), c.Worth.stands, c.Worth.undone, c.Worth.Withheld,
		})
		request := c.Content.Request
		if _, verified := r.Request(request, c.Content.Vault); verified && !saved[request] {
			f.Requests, saved[request] = append(f.Requests, r.Requests[request]), true
		}
	}
	if p, err := wire.Encode(f); err == nil {
		local.WriteTagged(r.path, r.Key, p)
	}
}
