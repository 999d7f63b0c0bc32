package past

import (
	"context"
	"path"
	"strings"

	"holdfast/snapshot"
)

// behindLink returns where the first link among a path's folders leads that path, or the path itself if there is no link.
// A snapshot shows a deletion only if its backup has looked there.
func (l *lookups) behindLink(ctx context.Context, t *trees, lacking string) string {
	for folder := path.Dir(lacking); path.Dir(folder) != folder; folder = path.Dir(folder) {
		n, _ := l.find(ctx, t, folder) // these folders were read on the way to the path
		if n == nil || n.Type != snapshot.Symlink {
			continue
		}
		target, rest := string(n.Target), strings.TrimPrefix(lacking, folder)
		if snapshot.IsAbsolute(target) {
			return path.Join(snapshot.PathIn(target), rest)
		}
		return path.Join(path.Dir(folder), target, rest)
	}
	return lacking
}
