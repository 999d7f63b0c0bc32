package snapshot

import (
	"context"
	"strings"

	"holdfast/seal"
)

// Measure returns the number and the size of the files that a restore of subpath with
// these options takes from a snapshot, so that its progress has an end.
func Measure(ctx context.Context, src Source, root seal.ChunkID, subpath string, o RestoreOptions) (files, bytes int64, err error) {
	n, err := Find(ctx, src, root, subpath)
	if err != nil {
		return 0, 0, err
	}
	base := join(subpath)
	if n.Type != Dir {
		base = strings.TrimSuffix(base, "/"+string(n.Name))
	}
	run := &restoring{src: src, options: o, base: base}
	run.anchorExcludes(ctx, root)
	err = Walk(ctx, src, root, subpath, func(path string, n *Node) error {
		rel := strings.TrimPrefix(path, base)
		switch {
		case rel == "":
		case n.Type == Dir && !(run.descends(rel) && run.leadsToDue(rel)):
			return SkipDir
		case n.Type == File && run.selects(rel) && run.isDue(rel):
			files++
			bytes += n.Size
		}
		return nil
	})
	return files, bytes, err
}
