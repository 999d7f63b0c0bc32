package member

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// lost reports whether a certificate holds a vote of this member, under its present
// vote key, of which its store knows nothing: the store was lost or restored from an
// older image, and nobody knows what else was signed. Votes at the head's height and
// above are never dropped, and there is none above the next height.
func (v *vault) lost(c ledger.Certificate, s ledger.LaneState) bool {
	m, ok := v.inForce().Member(v.store.cfg.Operator)
	if !ok || m.Vote != v.voteKey().Public() || !slices.Contains(c.Voters(), m.Operator) {
		return false
	}
	at := c.Place()
	_, locked := s.Lock(at.Height, at.Attempt)
	return at.Charter == v.inForce().CID() && at.Height >= s.Height && !locked
}

// forget ends the signing under this vote key, for this vault and for ever: a charter
// has to name another one. It is errMoved if the vote is known after all: where a charter is
// just coming into force its locks are gone a moment before this node goes over.
func (v *vault) forget(c ledger.Certificate) error {
	if v.hasForgotten(v.voteKey().Public()) {
		return nil
	}
	var key ident.PublicKey
	return v.change(func(x index) error {
		at := c.Place()
		s, err := v.laneState(x, at.Charter, at.Lane)
		if err == nil && !v.lost(c, s) {
			err = errMoved
		}
		if err != nil {
			return err
		}
		lost := v.voteKey().Public()
		v.forgotten.Store(&lost)
		key = lost
		v.store.cfg.Log.Error("a vote of this member is missing from its store; it has stopped signing", "vault", v.id, "place", at.String(), "entry", c.Entry)
		return nil
	}, func(x index) error { return x.putForgotten(key, v.store.firstSight()) })
}

// hasForgotten reports whether the votes under a key were lost.
func (v *vault) hasForgotten(key ident.PublicKey) bool {
	lost := v.forgotten.Load()
	return lost != nil && *lost == key || v.store.lost.covers(key, v.chain().First())
}
