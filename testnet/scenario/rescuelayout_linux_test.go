//go:build slow

package scenario

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
)

func TestRescueReaderSkipsNoDiskSilently(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	r, dir, top := newRescuer(t), unpackVersionOne(t), t.TempDir()
	disks, below := volumes(dir+"/net", 1, 2, 3), filepath.Join(top, "keys/trash/shards")
	must(t, os.MkdirAll(below, 0o700))
	must(t, os.Rename(disks[0], below+"/01"))
	must(t, os.Rename(disks[1], below+"/keys"))
	must(t, os.Symlink(disks[2], top+"/third"))
	out, said := r.run(t, 0, []string{top}, "--phrase-file", dir+"/kit.txt", "ls", "252fa19d53b9")
	wantText(t, out, "/srv/shop/docs/a.txt")
	wantText(t, said, "third is a link")
}
