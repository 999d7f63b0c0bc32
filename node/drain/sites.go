package drain

import (
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/placement/sites"
)

// warnOfSites names the zones whose loss the vault's layout would survive, but some of its data would not: now, or
// while this node is stopped. Only a member knows that. It is empty if there are none.
func (v stopView) warnOfSites() string {
	if v.custody == nil {
		return ""
	}
	now := v.sitesWith(func(node ident.PublicKey) bool { return node == v.me || v.up(node) })
	stopped := v.sitesWith(func(node ident.PublicKey) bool { return !v.stops(node) && v.up(node) })
	var warnings []string
	warn := func(before string, zones []string, after string) {
		if len(zones) > 0 {
			warnings = append(warnings, before+" survive the loss of site "+strings.Join(zones, " or ")+after)
		}
	}
	further := slices.DeleteFunc(stopped.Exposed(), func(zone string) bool { return slices.Contains(now.Exposed(), zone) })
	warn("while this node is stopped, the data would not", further, "")
	warn("some earlier data would not", now.Uneven, "")
	warn("some data would not yet", now.Pending, "; its owner can wait for that with holdfast repair")
	return strings.Join(warnings, "; ")
}

// sitesWith judges the loss of each zone by the shards of the nodes that are up.
func (v stopView) sitesWith(up func(node ident.PublicKey) bool) sites.Report {
	var nodes []custody.Holder
	holders := v.custody.Holders()
	for number, held := range v.custody.Held() {
		if held.Shards > 0 {
			nodes = append(nodes, holders[number])
		}
	}
	survey := sites.NewSurvey(v.charter, nodes)
	if survey == nil {
		return sites.Report{}
	}
	var shards []sites.Shard
	for s := range v.custody.All() {
		shards = shards[:0]
		for index, number := range s.Held {
			var shard sites.Shard
			if number != custody.Nowhere {
				shard.Node = holders[number].Node
				shard.There = up(shard.Node) && !v.missing[custody.Shard{Segment: s.CID, Index: index}]
			}
			shards = append(shards, shard)
		}
		survey.Add(s.Code.K, shards)
	}
	return survey.Report()
}
