package node

import (
	"fmt"
	"slices"
	"time"

	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/node/evict"
)

const (
	evictionCategory = "eviction"
	// mostEvictionAlerts bounds the alerts when an operator evicts many vaults.
	mostEvictionAlerts = 8
)

// ofEvictions tells of this node's notices, and of those that other nodes have given in its vaults.
func (n *Node) ofEvictions(now time.Time) (all []Alert) {
	own := n.evictions.own
	if own == nil {
		return nil
	}
	if err := own.Damage(); err != nil {
		all = append(all, Alert{
			Severity: Warning, Text: "the list of evictions cannot be read, so this node keeps all vaults", Detail: err.Error(),
			Remedy: remedy.Stepf("give each notice again: %v", remedy.Command{"node", "evict", "VAULT", "--dir", "DIR"}),
		})
	}
	for _, r := range own.All() {
		all = append(all, ofOwnEviction(r, now)...)
	}
	for _, r := range n.evictions.heard.All() {
		if !own.Of(r.Vault).Stands() {
			all = append(all, ofHeardEviction(r, now))
		}
	}
	slices.SortStableFunc(all, func(a, b Alert) int { return a.Severity.rank() - b.Severity.rank() })
	if more := len(all) - mostEvictionAlerts; more > 0 {
		all = append(all[:mostEvictionAlerts], Alert{
			Severity: all[mostEvictionAlerts].Severity, about: "more", ownersToEnd: true,
			Text: fmt.Sprintf("%d more evictions concern this node", more), Remedy: remedy.Stepf("list them with %v", remedy.Command{"node", "evict", "--dir", "DIR"}),
		})
	}
	for i := range all {
		all[i].Category = evictionCategory
	}
	return all
}

func ofOwnEviction(r evict.Record, now time.Time) []Alert {
	command := remedy.Command{"node", "evict", r.Vault.String(), "--dir", "DIR"}
	one := Alert{Severity: Info, about: r.Vault.String() + " " + string(r.Stage), Remedy: remedy.Stepf("to keep the vault: %v", command.With("--cancel"))}
	switch {
	case r.Stage == evict.StageNotice && r.Due(now):
		one.Severity, one.Text = Warning, fmt.Sprintf("the notice for vault %s has ended, and its data stays until you confirm", r.Vault)
		one.Remedy = remedy.Stepf("to free its space: %v", command.With("--confirm"))
	case r.Stage == evict.StageNotice:
		one.Text = fmt.Sprintf("the notice for vault %s ends on %s", r.Vault, day(r.Ends))
	case r.Stage == evict.StageTrash:
		one.Text = fmt.Sprintf("vault %s is evicted, and its data is erased from %s", r.Vault, day(r.Ends))
	case r.Stage == evict.StageCancelled:
		one.Severity, one.ownersToEnd = Warning, true
		one.Text = fmt.Sprintf("vault %s is in use: a new backup or commit cancelled its eviction on %s", r.Vault, day(r.Since))
		one.Remedy = remedy.Stepf("to end this message: %v", command.With("--cancel"))
	default:
		return nil
	}
	return []Alert{one}
}

func ofHeardEviction(r evict.Report, now time.Time) Alert {
	one := Alert{
		Severity: Warning, about: r.Vault.String() + " " + r.Node.String(), ownersToEnd: true,
		Text:   fmt.Sprintf("operator %s has given notice for vault %s, and may erase its part of the data from %s", r.Name, r.Vault, day(r.Notice.End())),
		Remedy: remedy.Stepf("tell the vault's owner, whose next backup cancels the notice"),
	}
	if r.Notice.Evicted {
		one.about += " evicted"
		one.Text = fmt.Sprintf("operator %s evicted vault %s on %s", r.Name, r.Vault, day(r.Notice.End()))
		one.Remedy = remedy.Stepf("tell the vault's owner; if it is abandoned, you can evict it too: %v", remedy.Command{"node", "evict", r.Vault.String(), "--dir", "DIR"})
	}
	if r.Notice.Evicted && now.Sub(r.Notice.End()) > ledger.Notice {
		one.Severity = Info // the alert about the margin says whether it still matters
	}
	return one
}
