//go:build slow

package requests_test

import (
	"errors"
	"strings"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
)

// Whoever asks can make two requests whose short IDs are equal. A veto then needs the whole ID.
func TestFindNamesEveryMatch(t *testing.T) {
	v := ledgertest.NewVault("twins", 4)
	seen := map[string]requests.Case{}
	for clock := int64(1); ; clock++ {
		signed, err := ledger.SignRequest(v.Owner, ledger.Request{Vault: v.ID(), Charter: v.ID(), Kind: ledger.RequestCharter, Successor: v.ID(), Clock: clock})
		if err != nil {
			t.Fatal(err)
		}
		r, err := ledger.VerifyRequest(signed, v.ID())
		if err != nil {
			t.Fatal(err)
		}
		k := requests.Case{Request: r}
		ref := k.ID()[:catalog.MinPrefix]
		twin, ok := seen[ref]
		if seen[ref] = k; !ok {
			continue
		}
		_, err = requests.Find([]requests.Case{twin, k}, ref)
		if !errors.Is(err, requests.ErrManyRequests) || !strings.Contains(err.Error(), k.ID()) || !strings.Contains(err.Error(), twin.ID()) {
			t.Errorf("the IDs are not named: %v", err)
		}
		return
	}
}
