package member

import (
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// This file holds the rule against hoarded mandates. A liar can get a mandate for any step that is wanted for a
// moment, and show it when it goes stale. That forces a renewal, which uses a charter and voids all requests.
// An honest driver's mandate goes stale only in a long outage. At most f are barred, so honest drivers are always left.
//
// Any member can sign a mandate with the endorsements that another has collected. So the driver that counts here is
// the one in whose turn the draft was made, and only that one gets endorsements for it.
//
// SPEC: A member remembers the drivers of the last f stale mandates for which it has endorsed a renewal, and
// endorses nothing but renewals for them (66).

// CheckDriver returns ledger.ErrUnwanted if a node gets no endorsement of a draft, whatever the step's merits.
func (s *Store) CheckDriver(vault ident.CID, node ident.PublicKey, d ledger.Draft) error {
	v, err := s.vault(vault)
	if err != nil || !v.inForce().Follows() { // Endorse refuses that
		return err
	}
	// SPEC: A member endorses a draft only for the member in whose turn it was `created` (66).
	driver := v.inForce().Turn(ledger.Time(d.Created)).Driver
	if driver.Node != node {
		return fmt.Errorf("%w: the draft is of the turn of %s", ledger.ErrUnwanted, driver.Name)
	}
	if d.Step.Kind == ledger.StepRenew { // a barred member must be able to end its own freeze
		return nil
	}
	return v.read(func(x index) error {
		barred, err := x.barred()
		if slices.Contains(barred, driver.Operator) {
			return fmt.Errorf("%w: %s has left a change unfinished for a day, so the others make the changes", ledger.ErrUnwanted, driver.Name)
		}
		return err
	})
}

// barDriver remembers the driver of a stale successor of a charter.
func (v *vault) barDriver(stale ident.Signed, inForce ledger.Charter) error {
	next, err := ledger.VerifyNextCharter(stale, inForce)
	if err != nil {
		return err
	}
	driver := inForce.Turn(ledger.Time(next.Created)).Driver.Operator
	return v.upkeep(func(x index) error {
		barred, err := x.barred()
		if err != nil || slices.Contains(barred, driver) {
			return err
		}
		barred = slices.Insert(barred, 0, driver)
		p, err := wire.Encode(barred[:min(len(barred), inForce.Faults())])
		if err != nil {
			return err
		}
		return x.put(aboutBucket, []byte(aboutBarred), p)
	})
}

// barred returns the operators, the newest first.
func (x index) barred() (operators []ident.PublicKey, err error) {
	p := x.get(aboutBucket, []byte(aboutBarred))
	if p == nil {
		return nil, nil
	}
	if err := wire.Decode(p, &operators); err != nil {
		return nil, fmt.Errorf("read barred drivers: %w: %w", ErrCorrupt, err)
	}
	return operators, nil
}
