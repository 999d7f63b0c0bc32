package member

import (
	"bytes"
	"cmp"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// The kinds of evidence, as they stand before the place in its bucket.
const (
	evidenceOfLane    = 'l' // two proposals
	evidenceOfMembers = 'm' // two certificates
)

// Evidence returns what somebody has signed twice, encoded, at most MaxEvidence: the
// first that was seen at each place.
func (s *Store) Evidence(vault ident.CID) ([][]byte, error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	var out [][]byte
	err = v.read(func(x index) error {
		return x.bucket(evidenceBucket).ForEach(func(_, p []byte) error {
			out = append(out, bytes.Clone(p))
			return nil
		})
	})
	return out, err
}

// equivocated keeps a proposal for a place that is locked to another entry, with the
// one that was voted for, if they have one signer. The owner's attempt may be that of a driver's turn.
func (v *vault) equivocated(p ledger.Proposal, signed ident.Signed) error {
	var first ident.Signed
	err := v.read(func(x index) error {
		if b := x.get(proposalsBucket, lockKey(p.Place)); b != nil {
			return wire.Decode(b, &first)
		}
		return nil
	})
	if err != nil || first.IsZero() || len(signed.Object) > maxProposal {
		return err
	}
	voted, err := ledger.ParseProposal(first)
	if err != nil || voted.Signer != p.Signer {
		return err
	}
	// SPEC: Evidence against a driver counts toward its own key, and not toward the owner's lane.
	at := p.Place
	at.Lane = cmp.Or(p.Signer, p.Lane)
	return v.putEvidence(evidenceOfLane, at, ledger.Equivocated(first, signed))
}

// forked keeps two certificates for one place: more members than may lie have signed
// both.
func (v *vault) forked(at ledger.Place, a, b []byte) error {
	v.store.cfg.Log.Error("two conflicting certificates for one ledger position", "vault", v.id, "place", at.String())
	return v.putEvidence(evidenceOfMembers, at, ledger.Forked(a, b))
}

// Of the MaxEvidence places, devices that sign twice get so many, and one lane these: what
// members have signed twice is what a vault cannot do without.
const (
	evidenceOfAllLanes = MaxEvidence / 2
	evidenceOfOneLane  = 4
)

// enoughEvidence reports whether no more of a kind is kept of a lane.
func (x index) enoughEvidence(kind byte, lane ident.PublicKey) bool {
	total, lanes, own := 0, 0, 0
	c := x.bucket(evidenceBucket).Cursor()
	for k, _ := c.First(); k != nil; k, _ = c.Next() {
		total++
		if k[0] == evidenceOfLane {
			lanes++
			if bytes.Equal(k[1+ident.CIDSize:][:ident.PublicKeySize], lane.Bytes()) {
				own++
			}
		}
	}
	return total >= MaxEvidence || kind == evidenceOfLane && (lanes >= evidenceOfAllLanes || own >= evidenceOfOneLane)
}

// putEvidence keeps evidence, unless there is some for this place or enough of it.
func (v *vault) putEvidence(kind byte, at ledger.Place, e ledger.Evidence) error {
	p, err := e.Encode()
	if err != nil {
		return err
	}
	key := append([]byte{kind}, lockKey(at)...)
	full := func(x index) bool {
		return x.get(evidenceBucket, key) != nil || x.enoughEvidence(kind, at.Lane)
	}
	enough := false
	if err := v.read(func(x index) error { enough = full(x); return nil }); err != nil || enough {
		return err
	}
	return v.write(func(x index) error {
		if full(x) {
			return nil
		}
		return x.put(evidenceBucket, key, p)
	})
}
