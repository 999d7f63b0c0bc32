//go:build slow

package news

import (
	"slices"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/deletion/requests"
)

// A request that a charter has voided is news of its own. One that had ended before is not.
func TestVoidRequestIsNews(t *testing.T) {
	first, second := ledgertest.NewVault("first", 4).Charter, ledgertest.NewVault("second", 4).Charter
	second.Prev = first.CID()
	for name, c := range map[string]struct {
		change func(*requests.Case)
		want   bool
	}{
		"waiting":        {func(*requests.Case) {}, true},
		"device revoked": {func(k *requests.Case) { k.Request.Charter = second.CID() }, true},
		"still open":     {func(k *requests.Case) { k.State = ledger.StateRequested }, false},
		"carried out":    {func(k *requests.Case) { k.Request.Successor = second.CID() }, false},
		"vetoed":         {func(k *requests.Case) { k.Vetoes = []requests.Voice{{Name: "Anna"}} }, false},
		"expired":        {func(k *requests.Case) { k.Request.Clock -= (ledger.RequestLife + time.Hour).Milliseconds() }, false},
	} {
		k := requests.Case{State: ledger.StateVoid, Request: ledger.Request{Kind: ledger.RequestCharter, Charter: first.CID(), Clock: second.Created}}
		c.change(&k)
		all := Chronicle{Charters: []ledger.Charter{first, second}, Cases: []requests.Case{k}}.News()
		if got := slices.ContainsFunc(all, func(n News) bool { return n.Kind == NewsVoid }); got != c.want {
			t.Errorf("%s: announced as void: %v", name, got)
		}
	}
}
