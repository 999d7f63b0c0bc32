package charters

import (
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/guardian"
)

// AppointGuardians returns a change of a charter that puts these people in the place of
// all guardians that there are; none at all is no guardians. The root secret is split
// once, however often the change is applied.
func AppointGuardians(e seal.Entropy, people []guardian.Public, threshold int) func(*ledger.Charter) error {
	var made *guardian.Sharing
	return func(c *ledger.Charter) error {
		if made == nil {
			s, err := sharing(e, c.Salt, people, threshold)
			if err != nil {
				return err
			}
			made = &s
		}
		c.Guardians, c.Threshold, c.Secret = made.Guardians, made.Threshold, made.Secret
		return nil
	}
}

func sharing(e seal.Entropy, salt [32]byte, people []guardian.Public, threshold int) (guardian.Sharing, error) {
	if len(people) == 0 && threshold == 0 {
		return guardian.Sharing{}, nil
	}
	return guardian.Split(e, salt, people, threshold)
}
