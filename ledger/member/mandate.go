package member

import (
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// storedMandate is the members' successor for which the charter in force is frozen. It goes with that charter.
type storedMandate struct {
	Created   int64        `cbor:"created"` // ms
	Successor ident.Signed `cbor:"successor"`
}

// FreezeFor is Freeze for a successor with a mandate, and for no other: the owner's signature on a successor
// is no wish for a freeze. A mandate over a day old is ledger.ErrExpired, unless it is the stored one.
//
// SPEC: mandate takes only a successor with a mandate (10).
func (s *Store) FreezeFor(vault ident.CID, successor ident.Signed) (ident.Signed, error) {
	return s.freeze(vault, successor, func(next ledger.Charter) error {
		if !next.ByMembers() {
			return fmt.Errorf("%w: rule set %d has no mandate", ledger.ErrForbidden, next.Number)
		}
		return nil
	})
}

// Mandate returns the members' successor for which this member has frozen the charter in force; of several, the newest.
func (s *Store) Mandate(vault ident.CID) (successor ident.Signed, ok bool) {
	v, err := s.vault(vault)
	if err != nil {
		return ident.Signed{}, false
	}
	var stored storedMandate
	err = v.read(func(x index) (err error) {
		stored, err = x.mandate()
		return err
	})
	return stored.Successor, err == nil && !stored.Successor.IsZero()
}

// mandate returns the zero value if none is stored.
func (x index) mandate() (storedMandate, error) {
	var stored storedMandate
	p := x.get(aboutBucket, []byte(aboutMandate))
	if p == nil {
		return stored, nil
	}
	if err := wire.Decode(p, &stored); err != nil {
		return storedMandate{}, fmt.Errorf("read mandate: %w: %w", ErrCorrupt, err)
	}
	return stored, nil
}

// keepMandate stores a verified successor that has a newer mandate than the stored one.
//
// SPEC: It stores the newest mandate for which it has frozen, voted or taken a certificate.
func (x index) keepMandate(signed ident.Signed, next ledger.Charter) error {
	if !next.ByMembers() {
		return nil
	}
	stored, err := x.mandate()
	if err != nil || stored.Created >= next.Created {
		return err
	}
	p, err := wire.Encode(storedMandate{Created: next.Created, Successor: signed})
	if err != nil {
		return err
	}
	return x.put(aboutBucket, []byte(aboutMandate), p)
}

// dropMandate forgets the mandate and the turn of a charter that has its successor.
func (x index) dropMandate() error {
	if err := x.bucket(aboutBucket).Delete([]byte(aboutMandate)); err != nil {
		return err
	}
	return x.bucket(aboutBucket).Delete([]byte(aboutTurn))
}

var _ ledger.MandateView = (*view)(nil)

// FrozenFor implements ledger.MandateView.
func (v *view) FrozenFor(successor ledger.Charter) bool {
	stored, err := v.mandate()
	return !v.failed(err) && !stored.Successor.IsZero() && stored.Successor.CID() == successor.CID()
}
