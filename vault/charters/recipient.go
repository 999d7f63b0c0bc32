package charters

import (
	"slices"

	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/replica"
)

// A thief of the words can bring in a charter with a recipient that the words do not open.
// Members and devices cannot tell it from a rotation: only the words show whose key it is.
//
// SPEC: A writer MUST NOT reuse a segment from before a charter that skips an identity number; the owner's
// rotation skips one if a foreign recipient was named since the last skip.

// Reusable returns the charters whose segments a new snapshot may refer to, the oldest first.
func Reusable(chain ledger.Chain) []ledger.Charter {
	all := chain.Since(chain.First().CID())
	for i := len(all) - 1; i > 0; i-- {
		if all[i].Identity-all[i-1].Identity > 1 {
			return all[i:]
		}
	}
	return all
}

// foreignRecipient returns the newest reusable charter whose recipient the words do not open.
func foreignRecipient(chain ledger.Chain, e seal.Entropy) (ledger.Charter, bool) {
	sameIdentity := func(a, b ledger.Charter) bool { return a.Identity == b.Identity }
	for _, c := range slices.Backward(slices.CompactFunc(Reusable(chain), sameIdentity)) {
		if id, err := e.Identity(c.Salt[:], uint64(c.Identity)); err == nil && id.Recipient().String() != c.Recipient {
			return c, true
		}
	}
	return ledger.Charter{}, false
}

// CheckRecipient warns if new snapshots may hold data that the vault's own words do not open.
func CheckRecipient(rep *replica.Replica, e seal.Entropy) {
	if c, found := foreignRecipient(rep.Chain(), e); found {
		rep.Warn("rule set %d encrypts new data to a key that is not yours: someone else has your recovery kit. Switch back to your own key with %v, and move to a new vault: %v",
			c.Number, remedy.Command{"vault", "change", "--rotate", "--phrase-file", "KIT"}, remedy.Command{"vault", "move"})
	}
}

// rotate makes the vault's next identity the recipient of new data.
func (chg *Changer) rotate(e seal.Entropy, c *ledger.Charter) error {
	number := c.Identity + 1
	if _, found := foreignRecipient(chg.Chain(), e); found {
		number++
	}
	id, err := e.Identity(c.Salt[:], uint64(number))
	if err != nil {
		return err
	}
	c.Identity, c.Recipient = number, id.Recipient().String()
	return nil
}

// isRotation reports whether a successor names the key that rotate would choose.
func (chg *Changer) isRotation(e seal.Entropy, next ledger.Charter) bool {
	own := chg.Charter()
	return chg.rotate(e, &own) == nil && next.Identity == own.Identity && next.Recipient == own.Recipient
}
