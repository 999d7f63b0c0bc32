package schedule

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// This file holds the charters that a thief of the words thinks up.

// draft returns a successor with up to four changes, which need not be valid.
func (t *thief) draft() ledger.Charter {
	c := t.vault.Charter
	c.Number, c.Vault, c.Prev = c.Number+1, t.vault.ID(), c.CID()
	c.Members, c.Admitted, c.Keys = slices.Clone(c.Members), slices.Clone(c.Admitted), nil
	for range 1 + t.random.IntN(4) {
		if t.random.IntN(5) == 0 {
			t.changeSetting(&c)
		} else {
			t.changeOperator(&c)
		}
	}
	slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	slices.SortFunc(c.Admitted, ident.PublicKey.Compare)
	return c
}

// changeOperator gives a stranger or an operator of the first charter another role, or takes its vote key.
func (t *thief) changeOperator(c *ledger.Charter) {
	group := t.honest
	if t.random.IntN(2) == 0 {
		group = t.strangers
	}
	who := group[t.random.IntN(len(group))]
	c.Members = slices.DeleteFunc(c.Members, func(m ledger.Member) bool { return m.Operator == who.Operator })
	c.Admitted = slices.DeleteFunc(c.Admitted, func(k ident.PublicKey) bool { return k == who.Operator })
	switch t.random.IntN(7) {
	case 0, 1:
		c.Members = append(c.Members, who)
	case 2, 3:
		c.Admitted = append(c.Admitted, who.Operator)
	case 4:
		if robbed, ok := t.robbed[who.Operator]; ok {
			c.Members, c.Keys = append(c.Members, robbed), []ledger.KeyProof{}
		}
	}
}

func (t *thief) changeSetting(c *ledger.Charter) {
	scaled := func(seconds int64) int64 { return seconds << t.random.IntN(4) / 2 }
	switch t.random.IntN(10) {
	case 0, 1, 2:
		c.Code.N = max(c.Code.N+t.random.IntN(9)-2, 2)
		c.Code.K = max(c.Code.N/2-t.random.IntN(3), 1)
	case 3:
		c.Threshold += int64(t.random.IntN(3) - 1)
	case 4:
		ledgertest.Guardians(2+t.random.IntN(3), 2)(c)
	case 5:
		c.Roster, c.Admitted = ident.SumDagCBOR([]byte("roster")), nil
	case 6:
		c.Retention = scaled(c.Retention)
	case 7:
		c.Cooling = scaled(c.Cooling)
	case 8:
		c.Trash = scaled(c.Trash)
	case 9:
		c.Expiry = ledger.Expiry{After: 1}
	}
}
