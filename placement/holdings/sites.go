package holdings

import "holdfast/placement/sites"

// Sites judges the loss of each zone by the proved rows of all segments and open logs.
func (h *Holdings) Sites(survey *sites.Survey) sites.Report {
	var shards []sites.Shard
	add := func(k int, rows []Row) {
		shards = shards[:0]
		for _, row := range rows {
			shards = append(shards, sites.Shard{Node: row.Node, There: row.Knowledge == Proved})
		}
		survey.Add(k, shards)
	}
	var rows []Row
	for s := range h.custody.All() {
		rows = h.rowsOf(s, rows[:0])
		add(s.Code.K, rows)
	}
	for _, l := range h.Logs {
		add(l.K, l.Rows)
	}
	return survey.Report()
}
