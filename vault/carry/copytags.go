package carry

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault/catalog"
	"holdfast/vault/replica/history"
)

// StaleTags is an earlier copy, and what has since happened to the tags of its source only.
type StaleTags struct {
	Source, Copy   string // IDs
	Added, Removed []string
}

// StaleTags returns the copies of chosen snapshots that lack a later change of tags. The change is not
// passed on: a stolen device of the source could otherwise steer the destination's keep policy.
func (c *Copy) StaleTags(ctx context.Context) (stale []StaleTags, err error) {
	retagged := false
	for _, lane := range c.from.Replica.History.Lanes {
		retagged = retagged || slices.ContainsFunc(lane, history.Link.IsTagRecord)
	}
	if !retagged {
		return nil, nil
	}
	changed, err := c.from.Catalog.TagsChanged(ctx)
	if err != nil {
		return nil, err
	}
	var copies []catalog.Snapshot
	for _, p := range c.present {
		made, err := c.to.Catalog.Open(ctx, p.to.Link) // with the tags that it was made with
		if err != nil {
			return nil, err
		}
		first := c.origins.arrival(ctx, made)
		if !first.Open || c.to.Replica.ProveTime(ctx, &first.Link) != nil {
			first = made
		}
		_, since := catalog.TagEdit{Clear: true, Add: p.from.Info.Tags}.On(first)
		for _, tag := range changed(p.from, first.Link.Time) { // back to what was copied, after the copy may have followed
			switch has := typed.HasName(p.from.Info.Tags, tag); {
			case has != typed.HasName(first.Info.Tags, tag):
			case has:
				since.Add = append(since.Add, tag)
			default:
				since.Remove = append(since.Remove, tag)
			}
		}
		if len(since.Add)+len(since.Remove) > 0 {
			copies, stale = append(copies, made), append(stale, StaleTags{p.from.ID(), made.ID(), since.Add, since.Remove})
		}
	}
	if err := c.to.Catalog.UpdateTags(ctx, copies); err != nil {
		return nil, err
	}
	for i, made := range copies {
		s := &stale[i]
		s.Added = slices.DeleteFunc(s.Added, func(tag string) bool { return typed.HasName(made.Info.Tags, tag) })
		s.Removed = slices.DeleteFunc(s.Removed, func(tag string) bool { return !typed.HasName(made.Info.Tags, tag) })
	}
	return slices.DeleteFunc(stale, func(s StaleTags) bool { return len(s.Added)+len(s.Removed) == 0 }), nil
}

// warnUntagged tells of the tags that new copies lose to the destination's records for earlier versions.
func (c *Copy) warnUntagged(ctx context.Context, fresh []pair) {
	var copies []catalog.Snapshot
	for _, p := range fresh {
		copies = append(copies, p.to)
	}
	if err := c.to.Catalog.UpdateTags(ctx, copies); err != nil {
		c.to.Replica.Warn("the tags of the new copies were not compared: %v", err)
	}
	for i, made := range copies {
		if _, lost := (catalog.TagEdit{Add: fresh[i].from.Info.Tags}).On(made); len(lost.Add) > 0 {
			c.to.Replica.Warn("copy %.8s lacks the tags %q, which were removed from an earlier copy; if keep rules need them: %v",
				made.ID(), lost.Add, remedy.Command{"tag", "--vault", c.to.Replica.Profile.Name, fmt.Sprintf("%.8s", made.ID()), "--add", "TAG"})
		}
	}
}

// notePresent counts a snapshot that needs no copy. There are its whole copies.
func (c *Copy) notePresent(snap catalog.Snapshot, there []catalog.Snapshot) {
	c.Present++
	before := len(c.present)
	for _, made := range there {
		if !c.to.Replica.Releases.IsForgotten(made.Link.CID) {
			c.present = append(c.present, pair{snap, made})
		}
	}
	if len(c.present) == before {
		c.Deleted++
	}
}
