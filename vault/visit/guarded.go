package visit

import (
	"context"

	"holdfast/vault/guardian"
	"holdfast/vault/replica/lookup"
)

// OpenGuarded is Open for a guardian. If her store has the vault, its addresses are tried too and
// then renewed, its key reads the bodies, and the members get her mail address. Failures of the store are only warnings.
func OpenGuarded(ctx context.Context, l lookup.Lookup, store guardian.Store) (*Visit, error) {
	g, unlisted := store.Find(l.Vault.String())
	if unlisted != nil {
		return Open(ctx, l)
	}
	l.Bootstrap = g.AddressesAfter(l.Bootstrap)
	v, err := Open(ctx, l)
	if err != nil {
		return nil, err
	}
	if !v.outdated { // otherwise the members may be those of a forged chain
		if err := store.Refresh(v.Place()); err != nil {
			v.warn("cannot save the vault's current addresses: " + err.Error())
		}
	}
	for _, path := range g.Keys {
		// A key may be on a drive that is not plugged in. The facts then say what is unknown.
		key, err := guardian.ReadKey(path)
		if err != nil {
			continue
		}
		if _, serves := v.Charter().Guardian(key.Approval.Public()); serves && v.ReadAs(key.Approval) == nil {
			if _, err := v.Mail(ctx, store, key, MailOrder{}); err != nil {
				v.warn("the members may lack your mail address: " + err.Error())
			}
			break
		}
	}
	return v, nil
}
