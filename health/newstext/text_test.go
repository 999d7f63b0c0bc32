//go:build slow

package newstext

import (
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/news"
)

// Whoever approves a charter reads what it changes: nothing that guardians are asked about is
// left out.
func TestChanges(t *testing.T) {
	key := func(i byte) ident.PublicKey { return ident.NewPrivateKey([32]byte{i}).Public() }
	before := ledger.Charter{Guardians: []ledger.Guardian{{Name: "Anna", Key: key(1)}, {Name: "Ben", Key: key(2)}}, Threshold: 2, Admitted: []ident.PublicKey{key(3)}}
	before.Members, before.Secret = []ledger.Member{{Name: "acme"}}, []byte{2}
	admitted := "1 operator newly allowed to store data (" + key(4).Short() + ")"
	for want, change := range map[string]func(*ledger.Charter){
		"it changes nothing but the operators' vote keys":        func(*ledger.Charter) {},
		"operator acme is renamed bolt":                          func(c *ledger.Charter) { c.Members = []ledger.Member{{Name: "bolt"}} },
		"acme is at another site":                                func(c *ledger.Charter) { c.Members = []ledger.Member{{Name: "acme", Zone: "north"}} },
		"Anna is no longer a guardian":                           func(c *ledger.Charter) { c.Guardians = c.Guardians[1:] },
		"Ben has another share":                                  func(c *ledger.Charter) { c.Guardians[1].Share[0] = 1 },
		"Anna has another share":                                 func(c *ledger.Charter) { c.Secret = []byte{1} },
		"guardians cannot recover the vault under these rules":   func(c *ledger.Charter) { c.Secret = nil },
		"guardian Anna is renamed Ben":                           func(c *ledger.Charter) { c.Guardians[0].Name = "Ben" },
		"Ben's share has another position":                       func(c *ledger.Charter) { slices.Reverse(c.Guardians) },
		"the list of operators that may store data is changed":   func(c *ledger.Charter) { c.Roster = ident.SumDagCBOR(nil) },
		"1 guardians have to approve, not 2":                     func(c *ledger.Charter) { c.Threshold = 1 },
		"snapshots expire after 1m00s if there are 0 newer ones": func(c *ledger.Charter) { c.Expiry.After = 60 },
		admitted:                               func(c *ledger.Charter) { c.Admitted = []ident.PublicKey{key(4)} },
		"new data is encrypted with a new key": func(c *ledger.Charter) { c.Recipient = "another" },
	} {
		after := before
		after.Guardians = slices.Clone(before.Guardians)
		change(&after)
		if got := changes(before, after); !slices.Contains(got, want) {
			t.Errorf("%q, not %q", got, want)
		}
	}
}

func TestWantedNamesEarlierChanges(t *testing.T) {
	v := ledgertest.NewVault("wanted", 4)
	k := requests.Case{Request: ledger.Request{Kind: ledger.RequestCharter}, Unapproved: []string{"new member bolt"}}
	k.Papers.Successor = v.Next(nil)
	if all := Wanted(k, v.Charter); len(all) != 2 || !strings.HasSuffix(all[1], ": new member bolt") {
		t.Errorf("%q", all)
	}
}

// The owner's key alone chooses the members' names, so only fingerprints tell guardians who comes and goes.
func TestChangesTellNamesakesApart(t *testing.T) {
	honest, stranger := ident.NewPrivateKey([32]byte{1}).Public(), ident.NewPrivateKey([32]byte{2}).Public()
	seats := func(o ident.PublicKey) ledger.Charter {
		return ledger.Charter{Members: []ledger.Member{{Name: "acme", Operator: o}}}
	}
	want := []string{"acme has a vote (operator " + stranger.Short() + ")", "acme no longer has a vote (operator " + honest.Short() + ")"}
	if got := changes(seats(honest), seats(stranger)); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// The owner's key can add its own keys under the guardians' names, or swap names. Neither may read like new
// shares for the same people.
func TestNoChangeHidesBehindAnother(t *testing.T) {
	key := func(i byte) ident.PublicKey { return ident.NewPrivateKey([32]byte{i}).Public() }
	before := ledger.Charter{Members: []ledger.Member{{Name: "acme"}}, Guardians: []ledger.Guardian{{Name: "Anna", Key: key(1)}}}
	after := ledger.Charter{
		Members:   []ledger.Member{{Name: "bolt", Node: key(3), Zone: "north"}},
		Guardians: []ledger.Guardian{{Name: "Ben", Key: key(1)}, {Name: "Anna", Key: key(2)}}, Secret: []byte{1},
	}
	want := []string{
		"operator acme is renamed bolt", "bolt has another node", "bolt is at another site",
		"guardian Anna is renamed Ben", "Ben has another share", "Anna is a guardian (new key " + key(2).String() + ")",
	}
	if got := changes(before, after); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// Members call every request of an earlier charter void. That must not read as an attempt to lower protection.
func TestRequestOfAnEarlierCharter(t *testing.T) {
	k := requests.Case{State: ledger.StateVoid, Request: ledger.Request{Kind: ledger.RequestCharter, Charter: ident.SumRaw([]byte("earlier"))}}
	for enacted, want := range map[int64]string{0: "has ended, because the vault's rules have changed", 2: "asked for rule set 2"} {
		if got := NewsText(news.News{Kind: news.NewsRequest, Case: &k, Enacted: enacted}); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

// Only a change that takes something away is announced as a lowering, whatever else it does.
func TestPurposeOfARequest(t *testing.T) {
	five := ledgertest.NewVault("purpose", 5).Charter
	before := five
	before.Members, before.Admitted, before.Code, before.Retention = five.Members[:4], nil, ledger.Code{K: 2, N: 4}, 10
	for _, c := range []struct {
		change func(*ledger.Charter)
		want   string
	}{
		{func(c *ledger.Charter) { c.Members = five.Members }, "add 1 voting operator"},
		{func(c *ledger.Charter) { c.Members = five.Members[1:] }, "replace 1 voting operator"},
		{func(c *ledger.Charter) { c.Admitted = []ident.PublicKey{{1}} }, "let more operators store data"},
		{func(c *ledger.Charter) { c.Retention++ }, "change the vault's rules"},
		{func(c *ledger.Charter) { c.Members = five.Members[:3] }, "lower the vault's protection"},
		{func(c *ledger.Charter) { c.Members, c.Retention = five.Members, 9 }, "lower the vault's protection"},
		{func(c *ledger.Charter) { c.Code = ledger.Code{K: 4, N: 8} }, "lower the vault's protection"},
	} {
		next := before
		c.change(&next)
		if got := purposeOf(before, next); got != c.want {
			t.Errorf("%v: %q, want %q", changes(before, next), got, c.want)
		}
	}
}
