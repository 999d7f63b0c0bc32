package verify

import (
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/offsite/layout"
)

// RequestFile is the content of a layout.Request.
type RequestFile struct {
	V       int64        `cbor:"v"`
	Request ident.Signed `cbor:"request"`
}

// Limit returns the size of the longest ledger file of a kind.
func Limit(kind layout.Kind) int64 {
	switch kind {
	case layout.Charter:
		return ledger.MaxCharter + ledger.MaxSmall
	case layout.Request:
		return ledger.MaxRequest + ledger.MaxSmall
	case layout.Release, layout.Undo:
		return ledger.MaxReleaseCertificate
	}
	return ledger.MaxLink
}

// LedgerFile reports whether content is that of a ledger file, with the signatures that a chain demands.
func LedgerFile(chain ledger.Chain, o layout.Object, content []byte) (ok bool) {
	switch o.Kind {
	case layout.Charter:
		var s ident.Signed
		all := chain.Charters()
		return o.Number <= len(all) && wire.Decode(content, &s) == nil && s.CID() == all[o.Number-1].CID() && s.Signature == all[o.Number-1].Signature
	case layout.Succession:
		return isSuccession(chain, o.Number, content)
	case layout.Entry:
		_, _, ok = Entry(chain, o.ID, content)
	case layout.Request:
		_, ok = Request(chain, o.ID, content)
	case layout.Release:
		_, ok = Release(chain, o.ID, content)
	case layout.Undo:
		ok = isUndo(chain, o.ID, content)
	}
	return ok
}

func isSuccession(chain ledger.Chain, number int, content []byte) bool {
	l, err := ledger.ParseLink(content)
	if err != nil || number < 2 || number > chain.Len() {
		return false
	}
	before, _ := chain.Before(number)
	next, err := before.Append(l)
	return err == nil && next.Current().CID() == chain.Charters()[number-1].CID()
}

// Entry returns a certified entry that is not void, and its body.
func Entry(chain ledger.Chain, id ident.CID, content []byte) (_ ledger.Entry, body []byte, ok bool) {
	l, err := ledger.ParseLink(content)
	if err != nil || l.Entry.CID() != id {
		return ledger.Entry{}, nil, false
	}
	e, _, err := chain.Verify(l)
	return e, l.Body, err == nil && ident.SumDagCBOR(l.Body) == e.Body
}

// Request returns a signed request.
func Request(chain ledger.Chain, id ident.CID, content []byte) (_ ledger.Request, ok bool) {
	var file RequestFile
	if wire.Decode(content, &file) != nil {
		return ledger.Request{}, false
	}
	r, err := ledger.VerifyRequest(file.Request, chain.ID())
	return r, err == nil && r.CID() == id
}

// Release returns a certified release.
func Release(chain ledger.Chain, id ident.CID, content []byte) (_ ledger.Release, ok bool) {
	r, err := ledger.ReadReleaseCertificate(content)
	ch, known := chain.At(r.Charter)
	if err != nil || !known || r.CID() != id {
		return ledger.Release{}, false
	}
	_, err = ledger.VerifyReleaseCertificate(content, ch)
	return r, err == nil
}

func isUndo(chain ledger.Chain, release ident.CID, content []byte) bool {
	u, err := ledger.ReadUndoCertificate(content)
	ch, known := chain.At(u.Charter)
	if err != nil || !known || u.Release != release {
		return false
	}
	_, err = ledger.VerifyUndoCertificate(content, ch)
	return err == nil
}
