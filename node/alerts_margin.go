package node

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p/network/addressbook"
	"holdfast/placement/margin"
)

const (
	categoryMargin = "margin"

	// remindOfMargin is long because only a vault's owner can end the alert, and he may be away.
	remindOfMargin = 30 * 24 * time.Hour
)

// Weakest returns the vault that can bear the fewest losses, among those of which the node is a member.
func (s Status) Weakest() (weakest VaultStatus, found bool) {
	counted := slices.DeleteFunc(slices.Clone(s.Vaults), func(v VaultStatus) bool { return v.Report == nil })
	if len(counted) == 0 {
		return weakest, false
	}
	return slices.MinFunc(counted, byMargin), true
}

// byMargin sorts the vault first that needs a person most.
func byMargin(a, b VaultStatus) int {
	rank := func(v VaultStatus) int {
		return slices.Index([]margin.Level{margin.Critical, margin.Reduced, margin.Whole}, v.Level)
	}
	return cmp.Or(rank(a)-rank(b), a.DataGoneAfter-b.DataGoneAfter, a.BackupsStopAfter-b.BackupsStopAfter)
}

// ofMargins has one alert for all vaults, since one dead server affects all of them. A draining node has none: its
// operator has caused it, and the drain names the owners.
func ofMargins(s Status, hostsOf func([]ident.PublicKey) map[ident.PublicKey]string, now time.Time) []Alert {
	vaults := slices.DeleteFunc(slices.Clone(s.Vaults), func(v VaultStatus) bool {
		return v.Report == nil || !v.Level.NeedsPerson() || v.losses.isEvicted || s.isRetired(v)
	})
	if len(vaults) == 0 || s.State == StateDraining {
		return nil
	}
	slices.SortStableFunc(vaults, byMargin)
	worst := vaults[0].losses
	one := Alert{Severity: Warning, Category: categoryMargin, Text: "vault " + vaults[0].Vault + ": " + worst.Report.String()}
	if worst.Level == margin.Critical {
		one.Severity = Critical
	}
	var nodes []ident.PublicKey
	var owners, causes []string
	for _, v := range vaults {
		owners = append(owners, v.losses.owner)
		for _, l := range v.losses.lost {
			nodes, causes = append(nodes, l.node), append(causes, l.node.String())
		}
	}
	down, leaving, voteless := namesOfLost(worst.lost, hostsOf(nodes))
	one.Text += prose.Mark(len(down) > 0, "; down: "+prose.Some(down)) + prose.Mark(len(leaving) > 0, "; leaving: "+prose.Some(leaving)) +
		prose.Mark(len(voteless) > 0, "; without votes: "+prose.Some(voteless)) + prose.Mark(len(worst.lost) == 0, "; spare data stays missing")
	one.Remedy = remedy.Stepf("tell the vault's owner%s to run %v", prose.Mark(worst.owner != "", ", "+worst.owner+","), worst.Mend.Command())
	if worst.Mend == margin.Admit {
		one.Remedy = remedy.Stepf("admit its rebuilt server or a newcomer with %v; %v shows who waits for admission",
			remedy.Command{"network", "admit", "NAME"}, remedy.Command{"network", "status"})
	}
	if worst.Mend == margin.Renew {
		one.Remedy = remedy.Stepf("%v%v", unlessSuperseded(vaults), one.Remedy)
	} else if len(down) > 0 {
		one.Remedy = remedy.Stepf("if what is down does not come back, %v", one.Remedy)
	}
	if worst.BackupsStopAfter == 0 || worst.DataGoneAfter <= 1 {
		one.Remedy = remedy.Stepf("%v; if the owner is silent, each remaining operator can copy the vault's encrypted data to another disk, for a later recovery: %v",
			one.Remedy, remedy.Command{"node", "export", vaults[0].Vault, "--to", "FOLDER", "--dir", "DIR"})
	}
	if len(vaults) > 1 {
		others := slices.DeleteFunc(distinct(owners), func(name string) bool { return name == "" || name == worst.owner })
		one.Text += "; the margin is also reduced in " + prose.Plural(len(vaults)-1, "other vault")
		one.Remedy = remedy.Stepf("%v%s; %v has every vault's margin",
			one.Remedy, prose.Mark(len(others) > 0, "; also tell "+prose.Some(others)), remedy.Command{"node", "status", "--json", "--dir", "DIR"})
	}
	cause := ident.SumRaw(fmt.Append(nil, one.Severity, distinct(causes))).Hex()[:16]
	one.occasion = fmt.Sprint(cause, "/", now.Unix()/int64(remindOfMargin.Seconds()))
	return []Alert{one}
}

// isRetired reports whether a vault's owner has long gone on in another one, and its data is in no danger. After a move
// without the kit, no one could end an alert about it. A rarely used archive looks the same, and its owner can
// replace members only while a quorum is left.
//
// SPEC: A vault whose last backup is a month older than its participant's newest counts only if one more loss would destroy its data,
// or if it needs its owner and still has a quorum.
func (s Status) isRetired(v VaultStatus) bool {
	needsOwnerInTime := v.Mend != margin.Admit && v.BackupsStopAfter > 0
	if s.Backups == nil || v.DataGoneAfter <= 1 || needsOwnerInTime {
		return false
	}
	for _, p := range s.Backups.Participants {
		for _, row := range p.Vaults {
			if row.ID == v.Vault && row.Older {
				return p.LastBackup.Sub(row.LastBackup) > remindOfMargin
			}
		}
	}
	return false
}

func namesOfLost(lost []lostNode, hosts map[ident.PublicKey]string) (down, leaving, voteless []string) {
	for _, l := range lost {
		switch {
		case l.isDown:
			down = append(down, l.name+prose.Mark(hosts[l.node] != "", " at "+hosts[l.node]))
		case l.leaving:
			leaving = append(leaving, l.name)
		default:
			voteless = append(voteless, l.name)
		}
	}
	return distinct(down), distinct(leaving), distinct(voteless)
}

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

func (n *Node) hostsOf(nodes []ident.PublicKey) map[ident.PublicKey]string {
	return addressbook.Hosts(n.addresses, n.config.Network, nodes)
}
