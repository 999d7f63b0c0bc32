//go:build slow

package scenario

import (
	"regexp"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

func TestRescueReaderOpensRewrittenFixture(t *testing.T) {
	t.Parallel()
	effort.Slow(t)
	const original = "252fa19d53b9"
	r, dir, disk, target := newRescuer(t), unpackVersionOne(t), t.TempDir(), t.TempDir()
	disks, kit := []string{dir + "/net", disk}, dir+"/kit.txt"
	r.script(t, 0, "testdata/rescue_carried.py", disks[0], kit, original, disk)
	out, _ := r.run(t, 0, disks, "--phrase-file", kit, "snapshots")
	wantText(t, out, "(checkpoint)  (rewrite of "+original+")")
	line := regexp.MustCompile(`(?m)^(\w+)[^(\n]+\(emptied\)  \(rewrite of ` + original).FindStringSubmatch(out)
	if line == nil {
		t.Fatalf("no finished rewrite in:\n%s", out)
	}
	_, said := r.run(t, 0, disks, "--phrase-file", kit, "extract", line[1], target)
	wantText(t, said, "has no files in /srv/shop/disk")
	wantText(t, out, "(prefer "+original+")")
	wantText(t, said, "may lack files of "+original)
	_, err := testnet.Compare(t.Context(), dir+"/source", target+"/srv/shop")
	must(t, err)
}
