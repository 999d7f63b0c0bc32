package offsite

import (
	"context"
	"fmt"
	"slices"

	"holdfast/offsite/remote"
)

// This file holds the rule of which added versions are foreign.
//
// A second version with the same bytes is no foreign change.

// noteTwins makes the new versions known that a repeated upload has left beside the kept ones.
func (m *mirror) noteTwins(ctx context.Context, found listing) error {
	twins := remote.Twins{Store: m.store}
	for o := range found.names {
		it := m.inv.get(o)
		l := found.of(o, it)
		for _, other := range l.others {
			if l.kept == nil || it.knows(other.ID) || !versionOf(other).differs(*it.Kept) {
				continue
			}
			other.Name = m.name(o)
			same, err := twins.Are(ctx, it.Kept.named(other.Name), other)
			if err != nil {
				return fmt.Errorf("compare two versions: %w", err)
			}
			if same {
				it.Others = append(it.Others, versionOf(other))
				m.inv.put(o, it)
			}
		}
	}
	return nil
}

func (it *item) knows(id string) bool {
	return slices.ContainsFunc(it.Others, func(known version) bool { return known.ID == id })
}

// countOverwrites counts the recent versions that differ from the first of their names.
func (c *checker) countOverwrites(ctx context.Context) error {
	twins := remote.Twins{Store: c.store}
	for o, all := range c.versions {
		for len(all) > 1 && all[0].Bad { // the next one is its repair
			all = all[1:]
		}
		for _, v := range all[1:] {
			if !c.isRecent(v) {
				continue
			}
			first := all[0]
			first.Name, v.Name = o.Name(c.report.Vault), o.Name(c.report.Vault)
			same, err := twins.Are(ctx, first, v)
			if err != nil {
				return err
			}
			if !same {
				c.report.Foreign++
			}
		}
	}
	return nil
}
