package status

import (
	"holdfast/ledger/custody"
	"holdfast/placement/sites"
)

// weighSites judges the loss of each zone. A node that answers is in the zone that it names now.
func (st Status) weighSites() sites.Report {
	var nodes []custody.Holder
	for _, h := range st.Holders {
		nodes = append(nodes, custody.Holder{Node: h.Node, Operator: h.Operator, Zone: h.Zone})
	}
	for _, n := range st.up {
		if st.charter.Admits(operatorOf(n)) {
			nodes = append(nodes, holderOf(n))
		}
	}
	survey := sites.NewSurvey(st.charter, nodes)
	if survey == nil || st.Withstands < 0 || st.Report.Segments == 0 {
		return sites.Report{}
	}
	return st.held.Sites(survey)
}
