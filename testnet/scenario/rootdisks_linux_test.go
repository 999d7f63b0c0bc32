//go:build slow

package scenario

import (
	"bytes"
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/ipfs/go-cid"
	"github.com/multiformats/go-multihash"

	"holdfast/bucket/tablestore"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// storedRoot is a root with the CAR that it came in.
type storedRoot struct {
	cid cid.Cid
	car []byte
}

func (s *bucketStory) importCAR(name string, car []byte) (root storedRoot, pin ipfs.Pin) {
	s.again(func(ctx context.Context) error {
		done, err := ipfs.Import(ctx, s.store, bytes.NewReader(car), name, dag.Limits{})
		if err == nil {
			pin = done.Pins[0]
		}
		return err
	})
	return storedRoot{pin.Root, car}, pin
}

func (s *bucketStory) importBlock(name string, size int) (storedRoot, ipfs.Pin) {
	data := s.random(size)
	hash, err := multihash.Sum(data, multihash.SHA2_256, -1)
	must(s.t, err)
	var car bytes.Buffer
	b := dag.Block{CID: cid.NewCidV1(cid.Raw, hash), Data: data}
	must(s.t, dag.WriteCAR(&car, b.CID, func(put func(dag.Block) error) error { return put(b) }))
	return s.importCAR(name, car.Bytes())
}

// tellRootStory leaves a large pinned root, one that a queued pin has replaced, and one that is only published.
func tellRootStory(t *testing.T, dir string) (film, site, open storedRoot) {
	s := &bucketStory{t: t, dir: dir, noise: rand.NewChaCha8([32]byte{49})}
	var err error
	s.net, err = testnet.InProcess(t.Context(), testnet.Config{Dir: filepath.Join(dir, "net"), Nodes: 4, Operators: 4})
	must(t, err)
	defer func() { must(t, s.net.Down(context.Background())) }()
	s.create()
	s.open("office", tablestore.Config{})
	film, _ = s.importBlock("../film", 400_000)
	s.commit()
	site, replaced := s.importCAR("site.car", contentOf(t, "../../gateway/ipfs/testdata/kubo.car"))
	open, unpinned := s.importBlock("gone", 10)
	_, err = ipfs.Queue(t.Context(), s.store, ipfs.Pin{Root: open.cid, Name: "unfinished"}, replaced.ID)
	must(t, err)
	_, err = ipfs.Publish(t.Context(), s.store, open.cid)
	must(t, err)
	must(t, ipfs.Unpin(t.Context(), s.store, unpinned.ID))
	wait(t, "all rows", func() bool { return len(s.store.Stats().Behind) == 0 })
	s.kill()
	return film, site, open
}

func TestRootsComeBackFromDisks(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	r := bucketRuins{T: t, dir: t.TempDir()}.on(2, 4)
	film, site, open := tellRootStory(t, r.dir)
	filmFile := "/film-" + film.cid.String() + ".car"
	want := map[string]storedRoot{filmFile: film, "/site-" + site.cid.String() + ".car": site, "/" + open.cid.String() + ".car": open}
	wantRoots := func(target string) {
		t.Helper()
		for name, root := range want {
			wantFile(t, target+name, root.car)
		}
		if got := r.filesIn(target); len(got) != len(want) {
			t.Errorf("%d files for %d roots", len(got), len(want))
		}
	}
	wantText(t, r.recover(0, "--list"), site.cid.String()+": site.car", open.cid.String()+": published")
	target := t.TempDir()
	wantText(t, r.recover(0, "--bucket", "_ipfs", "--target", target), "restored 3 of 3 IPFS roots")
	wantRoots(target)
	must(t, os.Truncate(target+filmFile, 1000))
	r.recover(1, "--bucket", "_ipfs", "--target", target) // holdfast cannot tell who has changed it
	wantFile(t, target+filmFile, film.car[:1000])
	wantText(t, r.recover(0, "--bucket", "_ipfs", "--target", target, "--overwrite", "if-changed"), "site.car, present", "film, restored")
	wantRoots(target)

	shards := matching(t, r.disks[0]+"/shards/*/*/*/*")
	shard := slices.MaxFunc(shards, func(a, b string) int { return len(contentOf(t, a)) - len(contentOf(t, b)) })
	damaged := contentOf(t, shard)
	clear(damaged[100_000:110_000])
	must(t, os.WriteFile(shard, damaged, 0o600))
	target = t.TempDir()
	wantText(t, r.recover(22, "--bucket", "_ipfs", "--target", target), "film, lost", "restored 2 of 3")
	delete(want, filmFile)
	wantRoots(target)
	wantText(t, r.recover(22, "--bucket", "_ipfs", "--target", target, "--partial"), film.cid.String()+".partial.car")
	wantText(t, r.recover(22, "missing", "--bucket", "_ipfs"), filmFile[1:]+": lacks")
	wantText(t, r.rescue(0, "roots"), film.cid.String()+"  pinned  400000 bytes  ../film", "site.car", open.cid.String()+"  published")
}
