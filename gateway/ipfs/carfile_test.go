//go:build slow

package ipfs_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/ipfs/go-cid"
	"github.com/multiformats/go-multihash"

	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
)

func TestRootsAreListedOncePerName(t *testing.T) {
	s, a, b := &tabletest.Memory{}, raw("a"), raw("b")
	if all := must(roots.List(t.Context(), s)); len(all) != 0 {
		t.Fatal(all)
	}
	check(t, ipfs.Unpin(t.Context(), s, store(t, s, carOf(a, b)).ID))
	for _, name := range []string{"one", "two", "one"} {
		attempt(t, s, must(ipfs.Queue(t.Context(), s, ipfs.Pin{Root: a.CID, Name: name}, "")), having())
	}
	attempt(t, s, must(ipfs.Queue(t.Context(), s, ipfs.Pin{Root: raw("failed").CID}, "")), having())
	must(ipfs.Publish(t.Context(), s, a.CID))
	must(ipfs.Publish(t.Context(), s, b.CID))
	got := fmt.Sprint(must(roots.List(t.Context(), s)))
	if got != fmt.Sprintf("[{%s one 1 1 true} {%[1]s two 1 1 true} {%s  0 0 true}]", a.CID, b.CID) {
		t.Error(got)
	}
}

func TestFileNames(t *testing.T) {
	for name, want := range map[string]string{
		"": "", "site.car": "site-", "../../etc/passwd": "etc_passwd-", "-rf": "rf-", "Bücher 2026\n": "Bücher_2026-", "..": "",
		strings.Repeat("书", 255): strings.Repeat("书", 21) + "-",
	} {
		if got := ipfs.FileName(roots.Root{CID: raw("a").CID, Name: name}); got != want+raw("a").CID.String()+".car" {
			t.Errorf("%q: %q", name, got)
		}
	}
	long := cid.NewCidV1(cid.Raw, must(multihash.Sum(make([]byte, 128), multihash.IDENTITY, -1)))
	if got := ipfs.FileName(roots.Root{CID: long, Name: strings.Repeat("x", 255)}); len(got) > 200 {
		t.Error(got)
	}
}

func TestSalvagePassesOverLostBlocks(t *testing.T) {
	s, first, lost, last, errLost := &tabletest.Memory{}, raw("a"), raw("lost"), raw("z"), errors.New("lost")
	root := list(first, lost, last)
	store(t, s, carOf(root, first, lost, last))
	s.Fail(tabletest.Faults{Read: func(c table.Chunk) error {
		if int(c.Size) == len(lost.Data) {
			return errLost
		}
		return nil
	}})
	var out bytes.Buffer
	written, passed, err := ipfs.Salvage(t.Context(), s, root.CID, &out, func(err error) bool { return errors.Is(err, errLost) })
	if err != nil || written.Blocks != 3 || passed != 1 || !bytes.Equal(out.Bytes(), carOf(root, first, last)) {
		t.Error(written, passed, err)
	}
	if _, _, err := ipfs.Salvage(t.Context(), s, root.CID, &bytes.Buffer{}, func(error) bool { return false }); !errors.Is(err, errLost) {
		t.Error("another failure was taken for a loss:", err)
	}
	whole := carOf(root, first, lost, last)
	if dag.Complete(&out, root.CID) || dag.Complete(bytes.NewReader(whole), raw("other").CID) ||
		!dag.Complete(bytes.NewReader(whole), root.CID) {
		t.Error("a complete CAR is not told from others")
	}
}
