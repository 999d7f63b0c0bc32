package offsite

import (
	"cmp"
	"slices"

	"holdfast/offsite/branch"
	"holdfast/offsite/layout"
)

// mainLines returns the entries of the branch that a recovery takes, sorted by height, and reports an open fork.
func (c *checker) mainLines() (line []*copiedEntry) {
	var all []branch.Entry
	for _, e := range c.copied.entries {
		all = append(all, branch.Entry{Entry: e.Entry, Time: e.certified})
	}
	fork := branch.Split(c.copied.charters, all)
	c.report.Forked = fork.IsOpen()
	for id, e := range c.copied.entries {
		if !fork.Has(id) {
			delete(c.copied.files, layout.Object{Kind: layout.Entry, ID: id})
			continue
		}
		if e.Height > 1 && c.copied.entries[e.Prev] == nil {
			c.report.Missing++
		}
		line = append(line, e)
	}
	slices.SortFunc(line, func(a, b *copiedEntry) int { return cmp.Compare(a.Height, b.Height) })
	return line
}
