package newstext

import (
	"slices"
	"strings"

	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/store/seats"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/local"
	"holdfast/vault/news"
)

// This file holds the words for a vault without a network. They leave no event out.

// Voice words news for one reader. The zero value has the words that JSON, alarms and --verbose carry.
type Voice struct {
	Store situation.Store // if it is the vault's only one, the reader knows only disks
	Own   local.Recorded  // see Lines
}

func (v Voice) knowsOnlyDisks() bool { return v.Store.Alone || v.Store.Elsewhere }

// Text is NewsText.
func (v Voice) Text(n news.News) remedy.Remedy {
	if n.Text != "" {
		return remedy.Stepf("%s%v", n.Text, n.Step)
	}
	return withNext(v.WhatHappened(n), NextStep(n))
}

func withNext(text string, next remedy.Remedy) remedy.Remedy {
	return remedy.Stepf("%s%v", text, next.After("; ").OnlyIf(!next.IsZero()))
}

// WaitsFor says who must do what before an open request passes, and when.
func (v Voice) WaitsFor(k requests.Case, ch ledger.Charter) string {
	if v.knowsOnlyDisks() && k.State == ledger.StateRequested && k.Next(ch).Step != requests.StepApprovals {
		return "not every disk has it yet"
	}
	return WaitsFor(k, ch)
}

// wish says what a request asks for. It begins with a verb.
func (v Voice) wish(k requests.Case, ch ledger.Charter) string {
	next, isKnown := k.Successor(ch)
	switch {
	case !v.knowsOnlyDisks():
	case k.Request.Rescues():
		return "go on without a disk that is lost"
	case isKnown && staysInStore(ch, next) && len(k.Unapproved) == 0:
		aim := "change the vault's rules"
		if lowersProtection(ch, next) {
			aim = "lower the vault's protection"
		}
		return aim + " (" + strings.Join(v.changes(ch, next), ", ") + ")"
	}
	return wish(k, ch)
}

// staysInStore reports whether two charters have only seats, and the same ones. A change that brings in another
// machine or another key is told in full, whatever names and zones it claims.
func staysInStore(before, after ledger.Charter) bool {
	var zones []string
	for _, m := range slices.Concat(before.Members, after.Members) {
		zones = append(zones, m.Zone)
	}
	isSameSeat := func(a, b ledger.Member) bool { return a.Operator == b.Operator && a.Node == b.Node && a.Name == b.Name }
	return seats.InOneStore(zones) && slices.EqualFunc(before.Members, after.Members, isSameSeat)
}

func movesSeats(before, after ledger.Charter) bool {
	return !slices.EqualFunc(before.Members, after.Members, func(a, b ledger.Member) bool { return a.Zone == b.Zone })
}

// changesOfRules lists the differences of two charters that stay in a store, apart from its disks.
func changesOfRules(before, after ledger.Charter) []string {
	isGuarded, wasGuarded := after.GuardedMembers, before.GuardedMembers
	after.Members, after.GuardedMembers = before.Members, wasGuarded
	all := differences(before, after)
	if isGuarded != wasGuarded {
		all = append(all, "other machines need "+prose.Mark(isGuarded, "the guardians'")+prose.Mark(!isGuarded, "no")+" approval to store the backups")
	}
	return all
}

func (v Voice) changes(before, after ledger.Charter) []string {
	if !v.knowsOnlyDisks() || !staysInStore(before, after) {
		return changes(before, after)
	}
	all := changesOfRules(before, after)
	if movesSeats(before, after) {
		all = append(all, "the disks have changed"+v.disksInUse())
	}
	if len(all) == 0 {
		all = append(all, "the store has new keys, as after a disk was replaced"+v.disksInUse())
	}
	return all
}

// disksInUse names the present folders. A charter has no paths.
func (v Voice) disksInUse() string {
	return prose.Mark(len(v.Store.Folders) > 0, " (the backups are on "+prose.Some(v.Store.Paths())+")")
}
