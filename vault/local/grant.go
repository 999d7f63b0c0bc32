package local

import (
	"cmp"
	"crypto/rand"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
)

// NewDeviceKeys makes a device's key and its lane's index identity.
func NewDeviceKeys() (ident.PrivateKey, seal.Identity, error) {
	key, err := ident.GenerateKey(rand.Reader)
	if err != nil {
		return key, seal.Identity{}, err
	}
	var seed [32]byte
	if _, err := rand.Read(seed[:]); err != nil {
		return key, seal.Identity{}, err
	}
	id, err := seal.NewIdentity(seed)
	return key, id, err
}

// FirstIdentity is the number of a new vault's identity; each rotation raises it.
const FirstIdentity = 1

// SignGrant signs what a device may do. A life of 0 never ends.
func SignGrant(e seal.Entropy, c ledger.Charter, p Profile, name string, r ledger.Rights, now time.Time, life time.Duration) (ident.Signed, error) {
	g := ledger.Grant{
		Vault: c.ID(), Device: p.Device.Public(), Name: ShortName(name), Rights: r,
		Index: p.Index.Recipient().String(), Issued: ledger.Millis(now),
	}
	if life > 0 {
		g.Expires = ledger.Millis(now.Add(life))
	}
	return ledger.SignGrant(e.OwnerKey(), g)
}

// ShortName makes a host's name fit for a grant.
func ShortName(name string) string {
	name = strings.ToValidUTF8(name, "?")
	for len(name) > ledger.MaxName {
		name = strings.ToValidUTF8(name[:ledger.MaxName], "")
	}
	return cmp.Or(name, "device")
}

// DeriveKeys gives a profile the secrets that go with its rights, for a vault's charters from the first on.
func (p *Profile) DeriveKeys(e seal.Entropy, charters []ledger.Charter, r ledger.Rights) error {
	var err error
	p.Keys, p.Identities, err = keysFor(e, charters, r)
	return err
}
