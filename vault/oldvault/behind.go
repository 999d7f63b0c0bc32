package oldvault

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/store/seats"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// This file holds the rule of which old vaults of this machine have history that a vault lacks.

// Left is an old vault that has, or may have, history that its successor lacks.
type Left struct {
	Name   string // on this machine
	Reader string // the name under which this machine may read it; Name if there is none
	Vault  ident.CID
	Gap

	InUse bool // the move has not switched yet, so jobs and their checks still go by this vault
}

// Replaced names the old vaults of this machine that a vault has replaced, except those on a store that was given up.
func Replaced(rep *replica.Replica) []string {
	return slices.DeleteFunc(replacedUnder(rep.Home, profilesOf(rep.Home, rep.Vault())), func(name string) bool {
		p, _ := rep.Home.Load(name) // a profile that cannot be read has no charter
		old, err := p.FirstCharter()
		storeIsGivenUp := seats.IsNetwork(old.Network) && old.Network != rep.Charter().Network
		return err != nil || storeIsGivenUp
	})
}

// Behind lists the old vaults with history that a vault lacks. It reads only this machine's files, and takes a closed
// replica too.
func Behind(rep *replica.Replica) (all []Left) {
	h := rep.Home
	filling, found := find(h, func(m Move) bool { return !m.isFinished() && m.New == rep.Vault() })
	if found && slices.Contains(profilesOf(h, filling.Old), filling.Name) {
		all = append(all, Left{Name: filling.Name, Vault: filling.Old, Gap: Gap{Why: "the move out of it is unfinished"}, InUse: true})
	}
	for _, name := range Replaced(rep) {
		if left, isNeeded := leftIn(h, name); isNeeded {
			all = append(all, left)
		}
	}
	for i, left := range all {
		all[i].Reader = readerOf(h, left)
	}
	return all
}

// leftIn judges an old vault as this machine last saw it. Without a cache, the note of the move decides alone.
func leftIn(h local.Home, name string) (_ Left, isNeeded bool) {
	p, _ := h.Load(name) // Replaced has just read it
	var writes Writes
	if old, err := replica.Cached(h, name); err == nil {
		if old.AllDeleted() && !hasBuckets(old) {
			return Left{}, false
		}
		writes = WritesOf(old)
	}
	gap, isOpen := GapOf(h, p.Vault, writes)
	return Left{Name: name, Vault: p.Vault, Gap: gap}, isOpen
}

func hasBuckets(rep *replica.Replica) bool {
	for _, lane := range rep.DeviceLanes() {
		for _, l := range rep.History.Lanes[lane] {
			if l.IsBucketCommit() && !rep.Releases.IsForgotten(l.CID) {
				return true
			}
		}
	}
	return false
}

func readerOf(h local.Home, left Left) string {
	for _, name := range append([]string{left.Name}, profilesOf(h, left.Vault)...) {
		if p, err := h.Load(name); err == nil && len(p.Identities) > 0 {
			return name
		}
	}
	return left.Name
}

func profilesOf(h local.Home, vault ident.CID) []string {
	names, _ := h.Names() // a folder that cannot be listed has none
	return slices.DeleteFunc(names, func(name string) bool {
		p, err := h.Load(name)
		return err != nil || p.Vault != vault
	})
}
