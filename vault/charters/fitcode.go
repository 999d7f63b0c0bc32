package charters

import (
	"holdfast/ledger"
	"holdfast/vault/holders"
)

// fitCode gives a charter the code for so many operators, if members would accept no backup with
// the one that it has. One that a person has named is refused instead.
func fitCode(c *ledger.Charter, named bool) error {
	err := holders.CheckCode(*c, c.Coded())
	if codes := c.Codes(c.Code.K); err != nil && !named && len(codes) > 0 {
		c.Code, err = ledger.Code(codes[0]), nil
	}
	return err
}
