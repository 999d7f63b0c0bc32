package restic

import (
	"context"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// This file holds the rule of when an earlier import stands for another version. restic's `repair snapshots` and
// `rewrite` give a snapshot a new ID and less content. Its time stays, so a restore by time could choose it
// in place of the intact import.

// fuller returns an earlier import of the same backup that can be restored, and has all of s and more.
func (m *Import) fuller(ctx context.Context, s Snapshot) (_ catalog.Snapshot, found bool, err error) {
	if m.Named || s.Original == "" {
		return catalog.Snapshot{}, false, nil
	}
	for _, made := range m.versionsOf(s, m.present, s.timeIsUnique()) {
		if found, err = m.exceeds(ctx, made, s); found || err != nil {
			return made, found, err
		}
	}
	return catalog.Snapshot{}, false, nil
}

func (m *Import) exceeds(ctx context.Context, made catalog.Snapshot, s Snapshot) (bool, error) {
	if _, lost, err := m.short.Of(ctx, made.Link); lost || err != nil {
		return false, err
	}
	if err := m.loadIndex(ctx); err != nil {
		return false, err
	}
	v, err := m.To.Catalog.Read(ctx, made, nil)
	if err != nil {
		return false, err
	}
	defer v.Close()
	return m.compare(ctx, v, folderPair{made.Info.Root, s.Tree}, 0, 0) == hasMore, context.Cause(ctx)
}

// folderPair is one folder in the vault and in the repository.
type folderPair struct {
	imported seal.ChunkID
	offered  ID
}

// coverage is how an imported folder compares with an offered one, by names, types and sizes. That of a
// folder is the greatest of its entries'.
type coverage int

const (
	hasSame coverage = iota
	hasMore
	lacksSome // or one of the two cannot be read
)

// compare reads only listings; open counts the bytes of those above.
func (m *Import) compare(ctx context.Context, src snapshot.Source, at folderPair, level, open int) coverage {
	if c, known := m.compared[at]; known {
		return c
	}
	if level > snapshot.MaxLevels || open > maxDocument {
		return lacksSome
	}
	p, err := m.From.readBlob(at.offered, maxDocument)
	if err != nil {
		return lacksSome
	}
	m.Read.Add(int64(len(p)))
	open += len(p)
	entries, err := parseTree(p)
	if err != nil {
		return lacksSome
	}
	c, offered := hasSame, map[string]*node{}
	for i, e := range entries {
		if !e.irregular() {
			offered[e.Name] = &entries[i]
		}
	}
	err = snapshot.Walk(ctx, src, at.imported, "/", func(_ string, n *snapshot.Node) error {
		switch e := offered[string(n.Name)]; {
		case e == nil:
			c = max(c, hasMore)
		case c == lacksSome || e.metadata().Type != n.Type:
			c = lacksSome
		case n.Type == snapshot.Dir:
			c = max(c, m.compare(ctx, src, folderPair{n.Tree, e.Subtree}, level+1, open))
		case n.Type == snapshot.File:
			c = max(c, m.compareSizes(n, e))
		}
		if delete(offered, string(n.Name)); n.Type == snapshot.Dir {
			return snapshot.SkipDir
		}
		return nil
	})
	if err != nil || len(offered) > 0 {
		c = lacksSome
	}
	m.compared[at] = c
	return c
}

func (m *Import) compareSizes(imported *snapshot.Node, offered *node) coverage {
	switch size, ok := m.From.index.plainSize(offered.Content); {
	case !ok || size > imported.Size:
		return lacksSome
	case size < imported.Size:
		return hasMore
	}
	return hasSame
}
