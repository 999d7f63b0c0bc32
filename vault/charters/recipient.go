package charters

import "holdfast/seal"

// checkRecipient warns of new data that the vault's own words do not open. Who else has the
// words can bring in such a charter, and members cannot know it from a rotation: only the
// words tell whose key the recipient is.
func (chg *Changer) checkRecipient(e seal.Entropy) {
	salt := chg.Charter().Salt
	id, err := e.Identity(salt[:], uint64(chg.Charter().Identity))
	if err == nil && id.Recipient().String() != chg.Charter().Recipient {
		chg.Warn("charter %d encrypts new data to a key that is not yours: someone else has your recovery words. Switch back to your own key with holdfast vault change --rotate, and move to a new vault", chg.Charter().Number)
	}
}
