//go:build slow

package web

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/gateway"
	"holdfast/gateway/ipfs"
	"holdfast/vault/view/tree"
	"holdfast/vault/view/treetest"
	"holdfast/web/overview"
)

func TestBucketsAreShownAndDownloaded(t *testing.T) {
	f, objects := healthy(), &treetest.Vault{}
	f.facts.Buckets = &overview.Buckets{Writer: "shop-gateway", Committed: noon.Add(-20 * time.Minute), Checked: true, Running: true, Uncommitted: 3 << 20}
	f.buckets = func(context.Context) (tree.Buckets, error) {
		return objects.Bucket("photos", objects.File("cat.jpg", "a cat")), nil
	}
	m := newMachine(t, []string{"shop"}, f).serve()
	m.until("vault/shop/", "shop-gateway")
	m.until("vault/shop/", "浏览存储桶", "Accept-Language", "zh-CN")
	m.until("vault/shop/snapshots", "files?snapshot=bucket:")
	m.until("vault/shop/files?snapshot=bucket:", "snapshot=bucket%3Aphotos")
	if page := m.until("vault/shop/files?snapshot=bucket:photos", "cat.jpg"); strings.Contains(page, "/versions?") {
		t.Error("an object links to the versions of a file in the snapshots")
	}
	m.until("vault/shop/download?snapshot=bucket:photos&path=/cat.jpg", "a cat")
}

// withStored gives every vault two buckets, and pins in each state.
func (m *machine) withStored() *machine {
	root := cid.MustParse("bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdi")
	s := overview.Stored{AllPins: 230, Buckets: []gateway.Listed{{Name: "invoices", Locking: true, Objects: 5120, Bytes: 3 << 30}, {Name: "photos", Objects: 1}}}
	s.Pins = make([]gateway.Pin, 3)
	for i, status := range []ipfs.Status{ipfs.Pinned, "queued", "failed"} {
		p := &s.Pins[i]
		p.Root, p.Name, p.Status, p.Bytes, p.Published = root, "web site", status, 40<<20, i == 0
	}
	m.stored = s
	return m
}

func TestBucketsAndPinsAreListed(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy()).withStored().serve()
	page := m.until("vault/shop/buckets", "invoices")
	for _, text := range []string{"object lock", "rewind?bucket=photos", "bafybeigd", "being fetched", "published", "230", "no access key"} {
		if !strings.Contains(page, text) {
			t.Errorf("the page lacks %q", text)
		}
	}
	m.until("vault/shop/buckets", "已固定", "Accept-Language", "zh-CN")
}
