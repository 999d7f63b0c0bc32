//go:build slow

package nights

import (
	"bytes"
	"context"
	"crypto/sha256"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/offsite"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/recovery/download"
	"holdfast/recovery/offline"
	"holdfast/snapshot"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
)

func TestRecoveryFromACopyFetchesLittle(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	s := newShop(t, 2<<20, seeded.Seed(t), backuprun.SmallChunksOn)
	// Only the oldest index part lists the photo. It has its own segment, since a download takes whole ones.
	clienttest.WriteRandom(t, filepath.Join(s.dir, "photo"), 20_000)
	_, _, err := s.backUp(t.Context(), s.Merchant, backuprun.Backup{})
	s.must(err)
	first, whole := s.night()
	ids, fresh := []string{first}, whole/2 // the code is 2/4
	s.share = 0.12
	for range 28 {
		id, _ := s.night()
		ids = append(ids, id)
	}
	s.thin(func(id string) bool { return slices.Index(ids, id)%4 != 1 })
	folder := s.copyOffsite()
	for _, night := range []int{28, 16} {
		for _, seeks := range []bool{false, true} {
			r := s.openCopy(folder, ids[night], ident.CID{})
			ledger := r.copy.Received()
			src := r.download(seeks)
			planned := r.copy.Received() - ledger
			r.wantExact(src)
			fetched := r.copy.Received() - ledger
			t.Logf("night %d, seeking %v: planned %d and fetched %d bytes; a fresh backup has %d", night, seeks, planned, fetched, fresh)
			if fetched > fresh*26/10 || fetched != planned {
				t.Fail()
			}
		}
	}
	s.wantOtherPlaces(folder, ids[16])
}

// wantOtherPlaces loses the segment with most pieces of a snapshot. A reader without a preference shows what is left of them.
func (s *shop) wantOtherPlaces(folder, id string) {
	whole := s.openCopy(folder, id, ident.CID{})
	whole.Prefer([]catalog.Snapshot{whole.snap})
	rowsIn, lost := map[ident.CID][]byte{}, ident.CID{}
	src := whole.Read(nil)
	defer src.Close()
	till, err := snapshot.Find(whole.ctx, src, whole.snap.Info.Root, snapshot.PathIn(filepath.Join(s.dir, "till.db")))
	s.must(err)
	s.must(snapshot.Rows(whole.ctx, src, till, func(rows []byte) error {
		for row := range slices.Chunk(rows, snapshot.RowSize) {
			var needs offline.Needs
			whole.AddChunk(&needs, snapshot.RowAt(row, 0).ID)
			segment := needs.Segments()[0]
			if rowsIn[segment] = append(rowsIn[segment], row...); len(rowsIn[segment]) > len(rowsIn[lost]) {
				lost = segment
			}
		}
		return nil
	}))
	r := s.openCopy(folder, id, lost)
	readable := func(src *offline.Source) (n int) {
		defer src.Close()
		for row := range slices.Chunk(rowsIn[lost], snapshot.RowSize) {
			if src.Chunks(r.ctx, row, func(int, []byte) error { return nil }) == nil {
				n++
			}
		}
		return n
	}
	got, left := readable(r.ReadSnapshot(r.snap, nil)), readable(r.Read(nil))
	if all := len(rowsIn[lost]) / snapshot.RowSize; got != left || left == 0 || left == all {
		s.t.Errorf("of %d pieces in a lost segment, %d are elsewhere, and %d were read", all, left, got)
	}
}

// copyOffsite returns the folder of a new off-site copy.
func (s *shop) copyOffsite() string {
	ctx, folder := s.t.Context(), filepath.Join(s.t.TempDir(), "copy")
	profile, err := s.Home.Load("shop")
	s.must(err)
	cfg := offsite.Config{Home: s.Home, Options: s.Options(), Profile: profile}
	address, err := remote.ParseAddress(folder)
	s.must(err)
	trial, err := offsite.Try(ctx, cfg, offsite.Addition{Address: address, NoLocks: true})
	s.must(err)
	s.must(trial.Accept(ctx))
	_, err = offsite.Run(ctx, cfg, trial.Record.ID, offsite.RunOptions{})
	s.must(err)
	return folder
}

// recovery is an empty machine that wants one snapshot from a provider.
type recovery struct {
	*offline.Vault
	shop *shop
	ctx  context.Context
	copy *download.Copy
	snap catalog.Snapshot
}

// openCopy downloads the ledger from a provider that has a folder's files, except the shards and the parity of a lost segment.
func (s *shop) openCopy(folder, id string, lost ident.CID) recovery {
	provider := remotetest.NewMemory(s.Now)
	s.must(fs.WalkDir(os.DirFS(folder), ".", func(name string, _ fs.DirEntry, err error) error {
		_, _, isObject := layout.Parse(name)
		isLost := lost.Defined() && strings.Contains(name, lost.Hex())
		if err != nil || !isObject || isLost {
			return err
		}
		content, err := os.ReadFile(filepath.Join(folder, name))
		if err == nil {
			_, err = provider.Put(s.t.Context(), name, content, time.Time{})
		}
		return err
	}))
	key := offline.Config{Entropy: s.Kit.Entropy, Offsite: true, Scratch: s.t.TempDir()}
	c, ctx, err := download.Open(s.t.Context(), download.Config{Store: provider, Dir: s.t.TempDir(), Key: key, Warn: s.t.Logf})
	s.must(err)
	s.t.Cleanup(func() { c.Close() })
	key.Disks = c.Disks
	v, err := offline.Open(ctx, key)
	s.must(err)
	s.t.Cleanup(func() { s.must(v.Close()) })
	snap, err := v.Named(id)
	s.must(err)
	return recovery{v, s, ctx, c, snap.Snapshot}
}

// download plans and fetches as the command does, and returns the reader. It takes no ranges, so that all is fetched beforehand.
func (r recovery) download(seeks bool) catalog.Data {
	var needs offline.Needs
	var src catalog.Data
	r.Prefer([]catalog.Snapshot{r.snap})
	if seeks {
		seeker := r.Seek(r.snap, nil)
		seeker.AddNeeds(r.ctx, &needs, "/")
		src = seeker
	} else {
		r.shop.must(r.copy.Fetch(r.ctx, r.Metadata()))
		r.AddNeeds(r.ctx, &needs, r.snap, "/")
		src = r.ReadSnapshot(r.snap, nil)
	}
	r.shop.must(r.copy.Fetch(r.ctx, needs.Segments()))
	return src
}

func (r recovery) wantExact(src catalog.Data) {
	defer src.Close()
	for name, want := range r.shop.model[r.snap.ID()] {
		var got bytes.Buffer
		r.shop.must(snapshot.Dump(r.ctx, src, r.snap.Info.Root, snapshot.PathIn(filepath.Join(r.shop.dir, name)), &got))
		if sha256.Sum256(got.Bytes()) != want {
			r.shop.t.Errorf("%s has other bytes", name)
		}
	}
}
