package guardians

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/app/invite"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/guardian"
)

// Edit is a change of a vault's guardians.
type Edit struct {
	Add       []guardian.Public
	Replace   []Replacement
	All       []guardian.Public // the whole new set, in place of Add and Replace
	Threshold int               // 0 keeps it; for a larger or a whole new set, 0 is at least a majority
}

// Replacement gives the place of a guardian to another key, of the same person or of another.
type Replacement struct {
	Old string // the name that the vault has
	New guardian.Public
}

// ErrServes says that a new guardian's key is that of a present one.
var ErrServes = errors.New("is a guardian of this vault already")

// NameTakenError says that a guardian is to be added under the name of a present one, who has another key.
type NameTakenError struct{ Name string }

func (e *NameTakenError) Error() string {
	return "this vault has a guardian named " + e.Name + " already, with another key"
}

// Result is what came of a Change.
type Result struct {
	charters.Changed
	Guardians []guardian.Public // the new set
	Untold    error             // why an invited guardian cannot find the vault yet
}

// Change makes an edit together with c. It is requested first, and the same call completes it; until then the error
// is charters.ErrWaits. The invited are told also while it waits, since another machine may complete it.
// The session must have synced.
func Change(ctx context.Context, m invite.Machine, s *vault.Session, words seal.Entropy, e Edit, c charters.Change) (Result, error) {
	people, threshold, err := e.apply(m, s.Replica.Charter())
	if err != nil {
		return Result{}, err
	}
	alter, appoint := c.Alter, charters.AppointGuardians(words, people, threshold)
	c.Alter = func(ch *ledger.Charter) error {
		if alter != nil {
			if err := alter(ch); err != nil {
				return err
			}
		}
		return appoint(ch)
	}
	r := Result{Guardians: people}
	if r.Changed, err = s.Charters.Change(ctx, words, c); err == nil || errors.Is(err, charters.ErrWaits) {
		_, r.Untold = m.Appointed(ctx, s.Replica.Profile, people)
	}
	return r, err
}

// apply returns the guardians after an edit, in which a successor has the position of the one that it replaces.
func (e Edit) apply(m invite.Machine, ch ledger.Charter) (people []guardian.Public, threshold int, err error) {
	if len(e.All) > 0 {
		return e.All, e.Threshold, nil
	}
	var old []string
	for _, r := range e.Replace {
		old = append(old, r.Old)
	}
	if people, err = staying(m, ch, old); err != nil {
		return nil, 0, err
	}
	newcomers := slices.Clone(e.Add)
	for _, r := range e.Replace {
		newcomers = append(newcomers, r.New)
	}
	for _, p := range newcomers {
		if g, serves := ch.Guardian(p.Key); serves {
			return nil, 0, fmt.Errorf("%s %w", g.Name, ErrServes)
		}
		if i := position(ch, p.Name); i >= 0 && !people[i].Key.IsZero() {
			return nil, 0, &NameTakenError{people[i].Name}
		}
	}
	for _, r := range e.Replace {
		people[position(ch, r.Old)] = r.New
	}
	people, threshold = append(people, e.Add...), int(ch.Threshold)
	if len(e.Add) > 0 {
		threshold = max(threshold, guardian.Majority(len(people)))
	}
	return people, cmp.Or(e.Threshold, threshold), nil
}
