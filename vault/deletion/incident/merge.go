package incident

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/vault/replica/releases"
)

// This file holds which originals enter a record. One member's copy is enough, since signatures
// prove it. But any key can sign a request or an opinion: one by a key that the owner has not
// named enters only if more members show it than may lie. Certificates lose their unknown keys,
// with which one member could make the record too deep or too long.

// merger collects the requests and opinions of all members.
type merger struct {
	chain   ledger.Chain
	devices map[ident.PublicKey]bool
	cases   map[ident.CID]*mergedCase
}

type mergedCase struct {
	signed   signedCase
	request  ledger.Request
	under    ledger.Charter
	members  map[int]bool // that show it
	opinions map[voice]*mergedOpinion
}

type voice struct {
	stance ledger.Stance
	by     ident.PublicKey
}

type mergedOpinion struct {
	signed  ident.Signed // the earliest of its signer
	clock   int64
	members map[int]bool
}

// merge puts together what members have shown. It also returns the record's releases, read.
func merge(chain ledger.Chain, grants []ident.Signed, all []shown) (record, []release) {
	r := record{V: version, Charter: chain.Charters()[0]}
	for _, l := range chain.Successions() {
		l.Cert = ledger.PlainCertificate(l.Cert)
		r.Successions = append(r.Successions, l)
	}
	m := merger{chain, map[ident.PublicKey]bool{}, map[ident.CID]*mergedCase{}}
	for _, s := range grants {
		if g, err := ledger.VerifyGrant(s, chain.First().Owner, chain.ID()); err == nil {
			m.devices[g.Device], r.Grants = true, append(r.Grants, s)
		}
	}
	set := releases.New("")
	for i, s := range all {
		if len(s.owner) > len(r.Owner) {
			r.Owner = s.owner
		}
		for _, k := range s.cases {
			m.add(i, k)
		}
		for _, one := range s.released {
			_, _ = set.Add(one.Cert, one.Undo, chain.At) // what does not verify stays out
		}
	}
	ends := sortReleases(chain, set)
	for _, one := range ends {
		cert := set.Certs[one.CID()]
		r.Releases = append(r.Releases, signedEnd{plain[ledger.ReleaseCertificate](cert.Cert), plain[ledger.UndoCertificate](cert.Undo)})
	}
	r.Cases = m.credible(ends)
	return r, ends
}

// plain returns a verified certificate of type T without unknown keys, and nil for nil.
func plain[T any](cert []byte) ledger.Raw {
	var known T
	if wire.Decode(cert, &known) != nil {
		return cert
	}
	return wire.MustEncode(known)
}

func sortReleases(chain ledger.Chain, set *releases.Set) (ends []release) {
	for _, c := range set.Certs {
		if one, err := readRelease(chain, signedEnd{c.Cert, c.Undo}); err == nil {
			ends = append(ends, one)
		}
	}
	slices.SortFunc(ends, func(a, b release) int { return cmp.Or(a.at.Compare(b.at), a.CID().Compare(b.CID())) })
	return ends
}

func (m merger) add(member int, k ledger.Case) {
	r := k.Asked()
	under, ok := m.chain.At(r.Charter)
	if !ok {
		return
	}
	c := m.cases[r.CID()]
	if c == nil {
		c = &mergedCase{signedCase{Request: k.Request}, r, under, map[int]bool{}, map[voice]*mergedOpinion{}}
		m.cases[r.CID()] = c
	}
	c.members[member] = true
	// A charter's name does not cover its signature: one member could spoil it for all.
	if next, err := ledger.VerifyNextCharter(k.Successor, under); err == nil && next.CID() == r.Successor {
		c.signed.Successor = k.Successor
	}
	c.addOpinions(member, ledger.Approve, k.Approvals)
	c.addOpinions(member, ledger.Veto, k.Vetoes)
}

func (c *mergedCase) addOpinions(member int, stance ledger.Stance, list []ident.Signed) {
	for _, s := range list {
		o, err := ledger.ReadOpinion(s, stance)
		if err != nil {
			continue
		}
		have := c.opinions[voice{stance, o.By}]
		if have == nil {
			have = &mergedOpinion{s, o.Clock, map[int]bool{}}
			c.opinions[voice{stance, o.By}] = have
		}
		if have.members[member] = true; o.Clock < have.clock {
			have.signed, have.clock = s, o.Clock
		}
	}
}

// vouched reports whether the owner has named a signer, or an honest member has accepted it.
func (m merger) vouched(c *mergedCase, by ident.PublicKey, members map[int]bool) bool {
	_, guardian := c.under.Guardian(by)
	return guardian || by == c.under.Owner || m.devices[by] || len(members) > m.chain.Current().Faults()
}

// credible returns the cases that enter the record, by their signers' clocks.
func (m merger) credible(ends []release) (out []signedCase) {
	released := map[ident.CID]bool{}
	for _, one := range ends {
		released[one.Request] = true
	}
	for _, c := range slices.SortedFunc(maps.Values(m.cases), func(a, b *mergedCase) int {
		return cmp.Or(cmp.Compare(a.request.Clock, b.request.Clock), a.request.CID().Compare(b.request.CID()))
	}) {
		s := c.signed
		s.Approvals, s.Vetoes = m.opinions(c, ledger.Approve), m.opinions(c, ledger.Veto)
		if released[c.request.CID()] || len(s.Approvals)+len(s.Vetoes) > 0 || m.vouched(c, c.request.By, c.members) {
			out = append(out, s)
		}
	}
	return out
}

func (m merger) opinions(c *mergedCase, stance ledger.Stance) (out []ident.Signed) {
	for v, o := range c.opinions {
		if v.stance == stance && m.vouched(c, v.by, o.members) {
			out = append(out, o.signed)
		}
	}
	slices.SortFunc(out, func(a, b ident.Signed) int { return bytes.Compare(a.Object, b.Object) })
	return out
}
