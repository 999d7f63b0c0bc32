package download

import (
	"errors"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/offsite/branch"
	"holdfast/offsite/layout"
	"holdfast/offsite/verify"
)

// This file says which version of a ledger file counts. Unlike package verify it begins without the charters,
// and goes on where one of them is lost.

// check verifies the ledger files of one vault. Charters are offered in order, by one goroutine, before the rest.
type check struct {
	vault  ident.CID
	chain  ledger.Chain     // zero if the first charter is lost
	signed []ledger.Charter // by the owner; more than the chain has if a succession is lost
	all    branch.Charters  // also those of other branches
}

// accepts reports whether content is the object's. It takes charters and successions in.
func (k *check) accepts(o layout.Object, content []byte) bool {
	switch o.Kind {
	case layout.Charter:
		return k.takeCharter(o.Number, content)
	case layout.Succession:
		return k.takeSuccession(o.Number, content)
	case layout.Entry:
		_, _, ok := k.entry(o.ID, content)
		return ok
	}
	return verify.InAnyBranch(&k.all, o, content)
}

func (k *check) takeCharter(number int, content []byte) bool {
	var s ident.Signed
	if wire.Decode(content, &s) != nil || number != len(k.signed)+1 {
		return false
	}
	if number == 1 {
		chain, err := ledger.NewChain(s)
		if err != nil || chain.ID() != k.vault {
			return false
		}
		k.chain, k.signed = chain, []ledger.Charter{chain.First()}
		return true
	}
	next, err := ledger.VerifyNextCharter(s, k.signed[number-2])
	isInForce := k.chain.Len() < number || k.chain.Current().CID() == next.CID()
	if err != nil || !isInForce {
		return false
	}
	k.signed = append(k.signed, next)
	return true
}

func (k *check) takeSuccession(number int, content []byte) bool {
	l, err := ledger.ParseLink(content)
	if err != nil || k.chain.IsZero() || number != k.chain.Len()+1 {
		return false
	}
	next, err := k.chain.Append(l)
	if err == nil {
		k.chain = next
	}
	return err == nil
}

// entry returns the entry before one, and the segments that it introduces. Where a charter is lost, no certificate
// can be verified, and recovery/offline judges the entry by its device's signature.
func (k *check) entry(id ident.CID, content []byte) (prev ident.CID, introduced []ledger.Segment, ok bool) {
	l, err := ledger.ParseLink(content)
	if err != nil || l.Entry.CID() != id || l.Cert.IsZero() {
		return prev, nil, false
	}
	e, err := ledger.VerifyEntry(l.Entry)
	if err != nil || e.Vault != k.vault || ident.SumDagCBOR(l.Body) != e.Body && e.Kind != ledger.KindHold {
		return prev, nil, false
	}
	k.all.Offer(content)
	if !k.isCertified(l, e.Charter) {
		return prev, nil, false
	}
	if body, err := ledger.ParseSnapshotBody(l.Body); err == nil && e.Kind == ledger.KindSnapshot {
		introduced, _ = body.ParseSegments() // a reader reports a body that names no segments
	}
	return e.Prev, introduced, true
}

func (k *check) isCertified(l ledger.Link, charter ident.CID) bool {
	if k.chain.IsZero() {
		return true
	}
	_, _, err := k.all.Of(charter).Verify(l)
	lacksSuccession := len(k.signed) > k.chain.Len()
	return err == nil || errors.Is(err, ledger.ErrVoid) || lacksSuccession && errors.Is(err, ledger.ErrCharter)
}
