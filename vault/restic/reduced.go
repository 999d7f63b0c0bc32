package restic

import (
	"context"

	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
)

// This file holds the rule of which snapshots an earlier import stands for. restic's `repair snapshots` and
// `rewrite` give a snapshot a new ID and less content. Its time stays, so a restore by time could choose it
// in place of the intact import.

// fuller returns an earlier import of the same backup that can be restored, and has more content than s.
func (m *Import) fuller(ctx context.Context, s Snapshot, present map[string]catalog.Snapshot) (made catalog.Snapshot, found bool, err error) {
	if m.Named || s.Original == "" {
		return made, false, nil
	}
	if made, found = m.sameBackup(s, present); !found {
		return made, false, nil
	}
	if _, lost, err := m.short.Of(ctx, made.Link); lost || err != nil {
		return made, false, err
	}
	if err := m.loadIndex(ctx); err != nil {
		return made, false, err
	}
	size, ok := m.measure(ctx, s.Tree, 0, 0)
	return made, ok && size.less(extentOf(made)), context.Cause(ctx)
}

// sameBackup returns the largest import of the backup that s was made of. After several changes Original names
// a version in between. The time tells then, unless it is in whole seconds, as `backup --time` gives to many.
func (m *Import) sameBackup(s Snapshot, present map[string]catalog.Snapshot) (made catalog.Snapshot, found bool) {
	made, found = present[s.Original]
	if s.Time.Nanosecond() == 0 {
		return made, found
	}
	source := snapshot.SourceID(m.To.Profile.Keys, s.Hostname, s.Paths)
	for _, p := range present {
		if !p.Info.Partial && p.Link.Entry.Source == source && p.When().Equal(s.Time) && (!found || extentOf(made).less(extentOf(p))) {
			made, found = p, true
		}
	}
	return made, found
}

// extent is the number and total size of a tree's files.
type extent struct{ files, bytes int64 }

func extentOf(s catalog.Snapshot) extent { return extent{s.Info.Stats.Files, s.Info.Stats.Bytes} }

func (e extent) less(o extent) bool { return e != o && e.files <= o.files && e.bytes <= o.bytes }

// measure reads only listings; open counts the bytes of those above. It is false for a tree that it cannot
// read, whose import will say why.
func (m *Import) measure(ctx context.Context, tree ID, level, open int) (extent, bool) {
	size, known := m.extents[tree]
	if known || level > snapshot.MaxLevels || open > maxDocument || ctx.Err() != nil {
		return size, known
	}
	p, err := m.From.readBlob(tree, maxDocument)
	if err != nil {
		return size, false
	}
	m.Read.Add(int64(len(p)))
	entries, err := parseTree(p)
	if err != nil {
		return size, false
	}
	for _, e := range entries {
		part, ok := extent{}, true
		switch snapshot.Type(e.Type) {
		case snapshot.Dir:
			part, ok = m.measure(ctx, e.Subtree, level+1, open+len(p))
		case snapshot.File:
			part.files = 1
			part.bytes, ok = m.From.index.plainSize(e.Content)
		default:
		}
		if size = (extent{size.files + part.files, size.bytes + part.bytes}); !ok || size.files > snapshot.MaxCopied {
			return size, false
		}
	}
	m.extents[tree] = size
	return size, true
}
