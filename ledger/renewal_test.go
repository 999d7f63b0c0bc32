package ledger_test

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// The cases hold the veto, as those of a member that stored it before its upgrade do.
func TestWhoVetoesARenewal(t *testing.T) {
	v, device := ledgertest.NewVault("renewal", 4), ledgertest.Key("device")
	guarded := ledgertest.NewVault("guarded", 4).Change("guarded", ledgertest.Guardians(3, 2))
	renew := func(c *ledger.Charter) { c.Members[0] = v.Members[0].Renewed("2").Listed() }
	for name, c := range map[string]struct {
		vault  *ledgertest.Vault
		by     ident.PrivateKey
		change func(*ledger.Charter)
		lost   []int
		counts bool
	}{
		"device":    {v, device, renew, nil, false},
		"owner":     {v, v.Owner, renew, nil, true},
		"guardian":  {guarded, ledgertest.GuardianKey(1), nil, nil, true},
		"rescue":    {v, device, renew, []int{0}, true},
		"retention": {v, device, func(c *ledger.Charter) { c.Retention++ }, nil, true},
		"zone":      {v, device, func(c *ledger.Charter) { c.Members[0].Zone = "other" }, nil, true},
		"guardians": {v, device, ledgertest.Guardians(3, 2), nil, true},
	} {
		v, now := c.vault, ledgertest.Start()
		next := v.Next(c.change)
		r := v.DraftRequest(ledger.RequestCharter)
		r.Successor, r.Losses = next.CID(), v.Losses(now, next, c.lost...)
		request := must(ledger.SignRequest(v.Owner, r))
		k := must(ledger.NewCase(ledger.Case{
			Request: request, Successor: next, First: ledger.Millis(now), Vetoes: []ident.Signed{v.Opinion(c.by, ledger.Veto, request.CID())},
		}))
		state, _ := k.Judge(ledger.Facts{Charter: v.Charter, Next: must(ledger.VerifyNextCharter(next, v.Charter))}, now)
		err, final := k.CheckVetoer(v.Charter, c.by.Public()), k.VetoIsFinal(v.Charter)
		if (state == ledger.StateVetoed) != c.counts || (err == nil) != c.counts || final != (c.counts && v != guarded) {
			t.Errorf("%s: %s, final %v: %v", name, state, final, err)
		}
	}
}
