package restorer

import (
	"context"
	"strings"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/treepath"
)

// Measure returns the number and the size of the files that a restore of subpath with
// these options takes from a snapshot, so that its progress has an end.
func Measure(ctx context.Context, src snapshot.Source, root seal.ChunkID, subpath string, o Options) (files, bytes int64, err error) {
	n, err := snapshot.Find(ctx, src, root, subpath)
	if err != nil {
		return 0, 0, err
	}
	base := treepath.Join(subpath)
	if n.Type != snapshot.Dir {
		base = strings.TrimSuffix(base, "/"+string(n.Name))
	}
	run := &restoring{src: src, options: o, base: base}
	run.anchorExcludes(ctx, root)
	err = snapshot.Walk(ctx, src, root, subpath, func(path string, n *snapshot.Node) error {
		rel := strings.TrimPrefix(path, base)
		switch {
		case rel == "":
		case n.Type == snapshot.Dir && !(run.descends(rel) && run.leadsToDue(rel)):
			return snapshot.SkipDir
		case n.Type == snapshot.File && run.selects(rel) && run.isDue(rel):
			files++
			bytes += n.Size
		}
		return nil
	})
	return files, bytes, err
}
