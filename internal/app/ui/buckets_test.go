package ui

import (
	"context"
	"strings"
	"testing"
	"time"

	"holdfast/internal/app/overview"
	"holdfast/vault/tree"
	"holdfast/vault/tree/treetest"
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
