//go:build slow

package newstext

import (
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/news"
)

func TestTheOperatorsChangesAreNews(t *testing.T) {
	v := ledgertest.NewFollowingVault("street", 4)
	owner, toys, founder := v.OwnerLane(), ledgertest.NewMember("toys").Server(), v.Charter.Members[0]
	for _, c := range []struct {
		step ledger.Step
		want string
	}{
		{ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{toys}}, "newly allowed to store data (toys "},
		{ledger.Step{Kind: ledger.StepReplace, Out: founder.Operator, In: toys.Operator}, founder.Name + " no longer has a vote"},
	} {
		before := v.Charter
		v.Take(owner, c.step)
		text := (Voice{}).WhatHappened(news.News{Kind: news.NewsCharter, Before: before, Charter: v.Charter})
		if !strings.Contains(text, "made by the vault's operators") || !strings.Contains(text, c.want) {
			t.Errorf("%s: %s", c.step.Kind, text)
		}
	}
}

func TestAConsentIsSpelledOut(t *testing.T) {
	follows := ledgertest.NewFollowingVault("street", 4).Charter
	fixed := follows
	fixed.Follow = ledger.Follow{}
	if got := strings.Join(changes(fixed, follows), ", "); !strings.Contains(got, "they admit newcomers") || !strings.Contains(got, "30d") {
		t.Error(got)
	}
	if got := strings.Join(changes(follows, fixed), ", "); !strings.Contains(got, "only the kit") {
		t.Error(got)
	}
}

func TestANewcomerIsNamedWithItsSource(t *testing.T) {
	for want, n := range map[string]requests.Newcomer{
		" is toys and was invited by bakery (abc)": {Name: "toys", InvitedBy: "bakery (abc)", Listed: true},
		" calls itself toys":                       {Name: "toys"},
		" is not known in the network":             {},
	} {
		if got := newcomerText(n); !strings.HasSuffix(got, want) {
			t.Errorf("%q does not end with %q", got, want)
		}
	}
}

func TestARefusalIsNews(t *testing.T) {
	before := ledgertest.NewFollowingVault("street", 4).Charter
	member, newcomer := before.Members[0], ledgertest.NewMember("toys").Server()
	for want, key := range map[string]ident.PublicKey{
		"(" + member.Name + " " + member.Operator.Short() + ")": member.Operator,
		"(" + newcomer.Operator.Short() + ")":                   newcomer.Operator,
	} {
		after := before
		after.Declined = []ident.PublicKey{key}
		if got := strings.Join(changes(before, after), ", "); got != "the operators may no longer bring in 1 operator "+want {
			t.Error(got)
		}
	}
}

func TestAHolderThatBecomesACandidateIsNews(t *testing.T) {
	before, toys := ledgertest.NewFollowingVault("street", 4).Charter, ledgertest.NewMember("toys").Server()
	before.Admitted = []ident.PublicKey{toys.Operator}
	after := before
	after.Candidates = []ledger.Server{toys}
	if got := strings.Join(changes(before, after), ", "); got != "toys may get a vote" {
		t.Error(got)
	}
}
