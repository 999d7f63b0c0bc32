//go:build slow

package replica

import (
	"testing"

	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

// A thief of the words enrols a device again, with other keys than the vault has: it goes on with
// its own, so that the owner can read with the words what it stores. Identities that are new it takes.
func TestForeignKeys(t *testing.T) {
	v, device := ledgertest.NewVault("keys", 1), ledgertest.Key("shop")
	index, err := seal.NewIdentity([32]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	home := local.Home{Dir: t.TempDir()}
	if err := home.Reserve("shop"); err != nil {
		t.Fatal(err)
	}
	own, foreign := seal.Keys{DedupData: [32]byte{1}}, seal.Keys{DedupData: [32]byte{2}}
	grant := v.Grant(device, ledger.Full)
	warned := 0
	s := &Replica{
		Home: home, charter: v.Charter, vault: v.ID(), History: history.New(""), Options: local.Options{Warn: func(string) { warned++ }},
		Profile: local.Profile{Name: "shop", Vault: v.ID(), Charter: v.Signed, Grant: grant, Device: device, Index: index, Keys: own},
	}
	g, err := ledger.VerifyGrant(grant, v.Charter.Owner, v.ID())
	if err != nil {
		t.Fatal(err)
	}
	s.History.Enrol(g, grant)
	for _, c := range []struct {
		keys         seal.Keys
		warned, have int
	}{{foreign, 1, 0}, {own, 1, 1}} {
		plain, err := wire.Encode(map[string]any{"v": 1, "keys": c.keys, "identities": [][]byte{make([]byte, 32)}})
		if err != nil {
			t.Fatal(err)
		}
		if s.History.Sealed, err = seal.SealBytes(plain, index.Recipient()); err != nil {
			t.Fatal(err)
		}
		if err := s.takeEnrolment(t.Context(), poll.Standing{}); err != nil || s.Profile.Keys != own || len(s.Profile.Identities) != c.have || warned != c.warned {
			t.Errorf("%d warnings, %d identities, its own keys %v: %v", warned, len(s.Profile.Identities), s.Profile.Keys == own, err)
		}
	}
}
