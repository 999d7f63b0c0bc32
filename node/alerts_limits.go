package node

import (
	"cmp"
	"fmt"

	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/volume"
)

// This file holds the rule of when an operator is told that a limit is nearly reached,
// besides that of space: at nine tenths.

// LimitStatus is how much is used of something of which a node keeps only so many.
type LimitStatus struct {
	What string `json:"what"` // is counted
	Used int64  `json:"used"` // how many are kept now
	Most int64  `json:"most"` // the limit
}

// The limits that a status names.
const (
	limitLedgers = "vaults whose ledgers are here"
	limitVaults  = "vaults that have shards here"
	limitKeys    = "vote keys not yet used by a rule set"
	limitEntries = "entries of the fullest vault"
	limitLanes   = "devices that have ever added to one vault"
	limitBytes   = "bytes of ledgers, within a vault's quota or the node's capacity"
)

// limitsOf says how much of each limit is used. Entries are counted by vaults.
func limitsOf(p *volume.Stores, vaults []VaultStatus) []LimitStatus {
	entries, lanes := int64(0), int64(0)
	for _, v := range vaults {
		if v.Catalog != nil {
			entries, lanes = max(entries, v.Catalog.Entries), max(lanes, v.Catalog.Lanes)
		}
	}
	bytes, mostBytes := p.Member.Fullest()
	return []LimitStatus{
		{limitLedgers, int64(len(p.Member.All())), int64(p.MaxLedgers)},
		{limitVaults, int64(len(p.Book.VaultUsage())), int64(p.Book.MaxVaults)},
		{limitKeys, int64(p.Member.PendingKeys()), member.MaxPendingKeys},
		{limitEntries, entries, member.DefaultEntries},
		{limitLanes, lanes, ledger.MaxLanes},
		{limitBytes, bytes, mostBytes},
	}
}

// ratio is the used part.
func (l LimitStatus) ratio() float64 { return float64(l.Used) / float64(max(l.Most, 1)) }

// fullest is the largest used part of all limits.
func (s Status) fullest() (most float64) {
	for _, l := range s.Limits {
		most = max(most, l.ratio())
	}
	return most
}

func ofLimits(s Status) (list []Alert) {
	inWords := map[string]string{ // a status keeps the released names
		limitLedgers: "vaults in which it votes", limitVaults: "vaults that have data here", limitKeys: "unused vote keys",
		limitBytes: "bytes of the vaults' records, within a vault's quota or the node's capacity",
	}
	for _, l := range s.Limits {
		if l.ratio() < 0.9 {
			continue
		}
		hint := remedy.Stepf("list the vaults to accept with %v, and set vaults = \"listed\" in node.toml", remedy.Command{"node", "allow", "VAULT"})
		switch l.What {
		case limitEntries:
			hint = remedy.Stepf("tell the vault's owner: %v shows whether one device adds too much and should be revoked; %v gives the data a new vault",
				remedy.Command{"vault", "device", "list"}, remedy.Command{"vault", "move"})
		case limitBytes:
			hint = remedy.Stepf("raise the quota or the capacity: a vault's records do not shrink. Beyond the capacity this node soon stops voting, except in vaults listed with %v. Twice the node's memory counts as a capacity too",
				remedy.Command{"node", "allow"})
		case limitLanes:
			hint = remedy.Stepf("tell its owner: new machines will need a new vault, which %v makes; enrolled machines keep working", remedy.Command{"vault", "move"})
		}
		list = append(list, Alert{Severity: Warning, Category: "limits", about: l.What, Text: fmt.Sprintf("the node has used %d of %d of its limit on %s", l.Used, l.Most, cmp.Or(inWords[l.What], l.What)), Remedy: hint})
	}
	return list
}
