//go:build slow

package vault_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/node/participants"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
	"holdfast/vault/local"
)

// TestThirdReleaseOpensWhole opens all that testdata/release-3.md describes: with the cache that the release
// left, as after an upgrade, and without it.
func TestThirdReleaseOpensWhole(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	for name, cache := range map[string]string{"upgraded": "cache", "without the cache": "empty"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := openArchive(t, "release-3.tar.zst", time.Date(2026, 12, 30, 5, 52, 0, 0, time.UTC))
			home := local.Home{Dir: filepath.Join(o.dir, "kiosk", "home"), Cache: filepath.Join(o.dir, "kiosk", cache)}
			o.wantClosedNetwork(home)
			o.wantCredentials(filepath.Join(home.Dir, "vaults", "shop"))
			o.wantGateway(home)
			o.wantHeldSnapshot(o.begin(home, "shop"))
		})
	}
}

func (o old) must(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

// wantClosedNetwork compares the merchant's list and that of each node with what the release has printed.
func (o old) wantClosedNetwork(home local.Home) {
	joined, err := pass.Open(home.Dir)
	o.must(err)
	if joined.List == nil || joined.Self.Short() != "p65tJEbNj5" {
		o.t.Fatalf("the pass is of %s; it has a list: %v", joined.Self, joined.List != nil)
	}
	lists := []*network.List{joined.List}
	for _, name := range o.net.Names() {
		l, err := participants.Read(o.net.NodeDir(name))
		o.must(err)
		lists = append(lists, l)
	}
	want := []string{
		"bakery hvt5k3k3P5 0 0", "books khHr78QNBB 0 0", "cafe kQSLr67wzS 0 0", "florist pZDAVPpxs2 0 0",
		"kiosk p65tJEbNj5 500000000 0", "stall tCPV81nA1u 500000000 1",
	}
	for _, l := range lists {
		var got []string
		for _, p := range l.Participants() {
			got = append(got, fmt.Sprint(p.Name, " ", p.Fingerprint(), " ", p.Quota, len(p.Against)))
		}
		if slices.Sort(got); !slices.Equal(got, want) || len(l.Operators()) != 4 {
			o.t.Errorf("%d operators among %q", len(l.Operators()), got)
		}
	}
}

func (o old) wantCredentials(dir string) {
	for path, name := range map[string]string{filepath.Join(dir, "s3-keys.toml"): "admin", accesskeys.TokenFile(dir): "first"} {
		set, err := accesskeys.Load(path)
		o.must(err)
		if k, ok := set.ByName(name); !ok || k.MayCreate("new") != (name == "admin") {
			o.t.Errorf("%s has lost the key %s or its rights", path, name)
		}
	}
}

// wantGateway restarts the killed gateway's store, reads everything, and commits the open log.
func (o old) wantGateway(home local.Home) {
	ctx, options := o.t.Context(), o.options()
	options.Wait = time.Minute
	store, err := bucketvault.OpenStore(ctx, bucketvault.Config{Home: home, Name: "shop", Options: options, Writes: true}, tablestore.Config{})
	o.must(err)
	defer func() { _ = store.Close(context.Background()) }() // the commit below has left nothing to save
	clienttest.Eventually(o.t, "the gateway writes again", func() bool { return store.State().Writable })
	o.wantLock(store, o.wantVersions(store)[2])
	o.wantPin(store)
	clienttest.Eventually(o.t, "a commit", func() bool { _, err := store.Commit(ctx); return err == nil })
}

func (o old) wantVersions(store table.Store) []*bucket.Object {
	var page bucket.Page[*bucket.Object]
	var versions []*bucket.Object
	o.must(bucket.View(o.t.Context(), store, "docs", func(b *bucket.Bucket) (err error) {
		page, err = b.Versions(bucket.Query{Max: 100})
		for i := 0; i < len(page.Items) && err == nil; i++ {
			var v *bucket.Object
			v, err = b.Object(page.Items[i].Key, page.Items[i].Version())
			versions = append(versions, v)
		}
		return err
	}))
	var got []string
	for _, v := range versions {
		var content bytes.Buffer
		if v.Marker {
			content.WriteString("a marker")
		} else {
			o.must(bucket.Read(o.t.Context(), store, v, 0, v.Size, &content))
		}
		got = append(got, v.Key+": "+content.String())
	}
	want := []string{
		"draft: a marker", "draft: deleted draft", "invoice: locked invoice",
		"prices: uncommitted prices", "prices: second prices", "prices: first prices",
	}
	if !slices.Equal(got, want) {
		o.t.Fatalf("the versions are %q", got)
	}
	return versions
}

func (o old) wantLock(store table.Store, v *bucket.Object) {
	if v.Lock.Mode != bucket.Compliance || !v.Lock.Until.Equal(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)) {
		o.t.Errorf("%s has the lock %+v", v.Key, v.Lock)
	}
	var err error
	clienttest.Eventually(o.t, "an answer to the deletion", func() bool {
		err = bucket.Update(o.t.Context(), store, "docs", func(e *bucket.Editor) error {
			_, err := e.Delete(bucket.Deletion{Key: v.Key, Version: v.Version(), Bypass: true})
			return err
		})
		return !errors.Is(err, table.ErrUnavailable)
	})
	if !errors.Is(err, bucket.ErrLocked) {
		o.t.Errorf("delete the locked version: %v", err)
	}
}

func (o old) wantPin(store table.Store) {
	var pins []ipfs.Pin
	for pin, err := range ipfs.Pins(o.t.Context(), store) {
		o.must(err)
		pins = append(pins, pin)
	}
	if len(pins) != 1 || pins[0].Name != "site.car" || pins[0].Status != ipfs.Pinned {
		o.t.Fatalf("the pins are %+v", pins)
	}
	want, err := os.ReadFile(filepath.Join(o.dir, "site.car"))
	o.must(err)
	var got bytes.Buffer
	o.must(dag.Export(o.t.Context(), ipfs.Blocks(store), pins[0].Root, &got))
	if published, err := ipfs.IsPublished(o.t.Context(), store, pins[0].Root); !published || !bytes.Equal(got.Bytes(), want) {
		o.t.Errorf("published: %v, %v; the CAR has %d bytes and had %d", published, err, got.Len(), len(want))
	}
}

// wantHeldSnapshot also wants the lock's hold on a commit, and reads every shard.
func (o old) wantHeldSnapshot(s *vault.Session) {
	snap, err := s.Catalog.Resolve(o.t.Context(), "36f14a8e", catalog.Filter{})
	o.must(err)
	_, err = testnet.Compare(o.t.Context(), filepath.Join(o.dir, "source"), o.restore(s, snap))
	o.must(err)
	var ofSnapshot, ofCommits int64
	for entry, kept := range s.Replica.History.Kept() {
		if entry == snap.Link.CID {
			ofSnapshot = kept.StrictUntil
		} else {
			ofCommits = max(ofCommits, kept.StrictUntil)
		}
	}
	newYear := func(year int) int64 { return time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli() }
	if ofSnapshot != newYear(2031) || ofCommits < newYear(2030) {
		o.t.Errorf("the snapshot is held until %v, and the commits until %v", time.UnixMilli(ofSnapshot), time.UnixMilli(ofCommits))
	}
	h, err := check.Run(o.t.Context(), s, check.Options{ReadData: 1, Trees: true})
	if err != nil || h.BucketErr != nil || h.Buckets == 0 || h.Missing > 0 || len(h.Lost)+len(h.Bad)+len(h.Broken)+len(h.Closed) > 0 {
		o.t.Errorf("check: %+v, %v", h, err)
	}
}
