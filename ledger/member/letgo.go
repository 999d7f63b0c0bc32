package member

import (
	"errors"
	"fmt"

	"holdfast/internal/ident"
)

// This file holds the rule of when a consent ends that nothing came of. Under one charter it holds
// for ever: somebody may keep the certificate back. A release of an earlier charter counts only if
// its segments are free by the member's own arithmetic (see vault.releasable), so what is kept back
// takes nothing from what was voted for since.
//
// SPEC: A consent without a certificate ends with its charter.

// letGo forgets the consents that were given under other charters to releases which this member
// knows no certificate of. What they alone have closed is open again.
func (x index) letGo(inForce ident.CID) error {
	old, err := x.idleConsents(inForce)
	if err != nil || len(old) == 0 {
		return err
	}
	for _, id := range old {
		err = errors.Join(err, x.dropRelease(id), x.bucket(listsBucket).Delete(id.Bytes()))
	}
	return errors.Join(err, x.recount())
}

// idleConsents returns the releases that letGo forgets.
func (x index) idleConsents(inForce ident.CID) (old []ident.CID, err error) {
	err = x.eachRelease(func(id ident.CID, r releaseRecord) error {
		if !r.certified() && r.Charter != inForce {
			old = append(old, id)
		}
		return nil
	})
	return old, err
}

// letGoOld does the same for vaults whose charter came into force without that step, and that would
// keep such consents for ever.
func (s *Store) letGoOld() error {
	for _, v := range s.vaults {
		var old []ident.CID
		charter := v.inForce().CID()
		err := v.read(func(x index) (err error) {
			old, err = x.idleConsents(charter)
			return err
		})
		if err == nil && len(old) > 0 {
			err = v.upkeep(func(x index) error { return x.letGo(charter) })
		}
		if err != nil {
			return fmt.Errorf("remove old consents of vault %s: %w", v.id, err)
		}
	}
	return nil
}
