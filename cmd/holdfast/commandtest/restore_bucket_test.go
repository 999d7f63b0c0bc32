//go:build slow

package commandtest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/root"
	"holdfast/gateway/bucketvault"
	"holdfast/health"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
	"holdfast/testnet/stories/shoptest"
	"holdfast/web/overview"
)

// bucketShop has a bucket with some objects in a commit, and one in an open log of a gateway that was killed.
type bucketShop struct {
	*shoptest.Shop
	files  map[string][]byte // by restored path
	commit string
	before time.Time // the last write
}

func (s *bucketShop) await(what string, holds func() bool) {
	s.Helper()
	tick, limit := time.NewTicker(200*time.Millisecond), time.After(3*time.Minute)
	defer tick.Stop()
	for !holds() {
		select {
		case <-tick.C:
		case <-limit:
			s.Fatalf("waited in vain for %s", what)
		}
	}
}

func (s *bucketShop) write() {
	home, err := cli.Home()
	s.Must(err)
	store, err := bucketvault.OpenStore(s.Context(), bucketvault.Config{Home: home, Name: "shop", Writes: true}, tablestore.Config{})
	s.Must(err)
	defer func() {
		ended, cancel := context.WithCancel(context.Background())
		cancel()
		_ = store.Close(ended) // without a last commit
	}()
	put := func(key, path string, content []byte) {
		s.files[path] = content
		s.await("a write", func() bool {
			err = bucket.PutMany(s.Context(), store, "photos", []bucket.Item{{Key: key, Content: content}})
			return !errors.Is(err, table.ErrUnavailable)
		})
		s.Must(err)
	}
	put("2026/large", "2026/large", clitest.Noise(1_500_000))
	put("../out", "..%folder/out", []byte("inside"))
	s.await("a commit", func() bool { _, err := store.Commit(s.Context()); return err == nil })
	s.before = time.Now().Truncate(time.Second).Add(time.Second)
	s.await("a later second", func() bool { return store.Vault.Now().After(s.before.Add(time.Second)) })
	for s.commit == "" { // on a slow machine the gateway may restart, which commits
		before := store.Stats().Commit.Entry
		put("2026/late", "2026/late", []byte("not committed"))
		s.await("all rows", func() bool { return store.State().Writable && len(store.Stats().Behind) == 0 })
		if store.Stats().Commit.Entry == before {
			s.commit = before.Hex()
		}
	}
}

func (s *bucketShop) hasFiles(dir string) {
	s.Helper()
	for path, want := range s.files {
		if got, err := os.ReadFile(s.Path(dir, path)); err != nil || !bytes.Equal(got, want) {
			s.Errorf("%s in %s has %d bytes, not these %d: %v", path, dir, len(got), len(want), err)
		}
	}
}

func (s *bucketShop) prints(code exit.Kind, args []string, parts ...string) {
	s.Helper()
	out, errs := s.Run(code.Code, args...)
	s.Has(out+errs, parts...)
}

func (s *bucketShop) ends(code exit.Kind, args ...string) bool {
	a, _, _ := clitest.New()
	return root.Execute(s.Context(), args, a) == code.Code
}

func (s *bucketShop) harm(how testnet.Harm, nodes ...string) (heal func()) {
	for _, node := range nodes {
		_, err := s.Net.Break(s.Context(), how, node)
		s.Must(err)
	}
	return func() {
		for _, node := range nodes {
			_, err := s.Net.Heal(s.Context(), node)
			s.Must(err)
		}
	}
}

// newBucketShop has nodes that repair after a time. They then also hand the open log on, which makes its end certain.
func newBucketShop(t *testing.T, repairAfter time.Duration) *bucketShop {
	t.Helper()
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	s := &bucketShop{files: map[string][]byte{}, Shop: shoptest.NewOn(t, testnet.Config{Node: func(_ string, c *nodeconfig.Config) {
		c.AuditEvery = nodeconfig.Duration(2 * time.Second)
		c.InventoryEvery = c.AuditEvery
		c.RepairAfter = nodeconfig.Duration(repairAfter)
	}})}
	s.write()
	s.await("a safe vault", func() bool { return s.ends(exit.Done, "status", "--exit-code") })
	return s
}

func TestAVaultOfBuckets(t *testing.T) {
	s := newBucketShop(t, 24*time.Hour)
	s.isSeen()
	s.comesBackFromTheWords()
	s.isBrowsed()
	s.isStaleWithHalfOfTheNodes()
	s.await("all nodes", func() bool { return s.ends(exit.Done, "check") })
	s.isUnusableWithoutItsCommit()
}

func TestAVaultOfBucketsIsRepaired(t *testing.T) {
	newBucketShop(t, 2*time.Second).isRepaired()
}

func (s *bucketShop) isSeen() {
	s.prints(exit.Done, []string{"status"}, "buckets: last commit", "written since")
	out, _ := s.Run(0, "status", "--json")
	var status struct {
		Buckets struct {
			Commit      string
			Uncommitted int64 `json:"uncommitted_bytes"`
		}
	}
	s.Must(json.NewDecoder(bytes.NewReader([]byte(out))).Decode(&status))
	if status.Buckets.Commit != s.commit || status.Buckets.Uncommitted == 0 {
		s.Errorf("status after commit %s: %s", s.commit, out)
	}
	lose := []string{"whatif", "--lose", "operator=" + s.Net.OperatorOf("node-1"), "--lose", "operator=" + s.Net.OperatorOf("node-2")}
	s.prints(exit.Done, append(lose, "--json"), `"survives":true`)
	s.prints(exit.OutOfReach, append(lose, "--lose", "operator="+s.Net.OperatorOf("node-3")), "objects of the buckets would be lost")
	s.prints(exit.Done, []string{"check", "--read-data"}, "1 bucket, 4 chunks looked up, 0 missing")
	s.prints(exit.Done, []string{"drill", "--all", "--scratch", s.Path("scratch")}, "3 of 3 files", "from 1 bucket")
	s.prints(exit.Done, []string{"drill", "--sample", "1"}, "1 of 3 files")
	s.prints(exit.Done, []string{"snapshots"}, "the vault has buckets")
	s.prints(exit.Failed, []string{"restore", "latest", "--target", s.Path("none")}, "only buckets", "restore --bucket NAME")

	s.On("till")
	s.Run(0, "vault", "join", "--phrase-file", s.Kit, "--rights", "append", "--device", "till")
	s.prints(exit.Done, []string{"status"}, "buckets: last commit", "may not check later writes")
	s.prints(exit.Done, []string{"status", "--exit-code", "--json"}, `"verdict":"safe"`, `"checked":false`)
	s.prints(exit.NoRight, append(lose, "--json"), `"survives":false`, `"safe":false`)
	s.prints(exit.NoRight, []string{"check", "--json"}, `"verdict":"unknown"`)
	s.prints(exit.NoRight, []string{"check", "--audit"}, "not known to be safe")
	home, err := cli.Home()
	s.Must(err)
	page := overview.Vault{Home: home, Name: "shop"}
	if facts, err := page.Gather(s.Context()); err != nil || !facts.Verdict.Safe() || facts.Buckets.Checked {
		s.Errorf("the page's verdict is %s: %v", facts.Verdict, err)
	}
	if loss, err := page.WhatIf(s.Context(), []string{s.Net.OperatorOf("node-1")}); err != nil || loss.Fate != health.FateUnsure {
		s.Errorf("the page's loss is %+v: %v", loss, err)
	}
	s.Run(exit.NoRight.Code, "restore", "--bucket", "photos", "--target", s.Path("none"))
}

func (s *bucketShop) comesBackFromTheWords() {
	s.On("new")
	s.prints(exit.Done, []string{"recover", "--phrase-file", s.Kit}, "1 bucket: photos", "restore --bucket photos", "--take-over")
	s.prints(exit.Done, []string{"restore", "--bucket", "photos", "--target", s.Path("all"), "--verify"}, "restored 3 files", "from bucket photos", "%folder")
	s.hasFiles("all")
	s.prints(exit.Done, []string{"restore", "--bucket", "photos", "2026", "--include", "late", "--target", s.Path("one")}, "restored 1 file,")
	s.prints(exit.Done, []string{"restore", "--bucket", "photos", "--at", s.before.Format(time.RFC3339), "--target", s.Path("past")}, "restored 2 files")
	s.prints(exit.Done, []string{"ls", "--bucket", "photos"}, "/2026/late", "/..%folder/out")
	s.prints(exit.Done, []string{"dump", "--bucket", "photos", "2026/late"}, "not committed")
	s.prints(exit.Failed, []string{"restore", "--bucket", "fotos", "--target", s.Path("none")}, "no bucket fotos, only photos")
	s.Run(exit.Usage.Code, "restore", "--bucket", "photos", "--host", "web", "--target", s.Path("none"))
	s.Run(0, "vault", "join", "--name", "gateway", "--rights", "gateway", "--phrase-file", s.Kit, "--device", "new")
	s.On("first")
}

func (s *bucketShop) isBrowsed() {
	home, err := cli.Home()
	s.Must(err)
	v := overview.Vault{Home: home, Name: "shop"}
	if facts, err := v.Gather(s.Context()); err != nil || facts.Buckets == nil || facts.Buckets.Uncommitted == 0 {
		s.Errorf("the page's facts have the buckets %+v: %v", facts.Buckets, err)
	}
	tree, err := v.Tree(s.Context())
	s.Must(err)
	defer tree.Close()
	for path, want := range s.files {
		e, err := tree.Find(s.Context(), "/buckets/photos/"+path)
		s.Must(err)
		got := make([]byte, e.Node.Size)
		if _, err := tree.Open(e).ReadAt(s.Context(), got, 0); err != nil || !bytes.Equal(got, want) {
			s.Errorf("%s has other bytes in the tree: %v", path, err)
		}
	}
}

func (s *bucketShop) isStaleWithHalfOfTheNodes() {
	defer s.harm(testnet.Kill, "node-3", "node-4")()
	restore := []string{"restore", "--bucket", "photos", "--target", s.Path("half")}
	s.prints(exit.Unread, restore, "the newest writes may be missing")
	s.hasFiles("half")
	s.prints(exit.Usage, append(restore, "--delete"), "--delete cannot be used with bucket photos")
	s.prints(exit.Attention, []string{"status", "--exit-code"}, "not safe", "ATTENTION: the newest writes to the buckets")
	s.prints(exit.Network, []string{"whatif", "--lose", "operator=" + s.Net.OperatorOf("node-4")}, "not known: ")
	a, out, errs := clitest.New()
	code := root.Execute(s.Context(), []string{"watch", "--once"}, a)
	if strings.Contains(out.String(), "the newest writes") { // an absence is sent only after a day
		s.Errorf("watch exits with %d:\n%s%s", code, out, errs)
	}
}

// isRepaired destroys a holder. Its rows of the closed logs are missed, and rebuilt.
func (s *bucketShop) isRepaired() {
	s.await("all nodes", func() bool { return s.ends(exit.Done, "check") })
	heal := s.harm(testnet.Wipe, "node-2")
	s.prints(exit.Below, []string{"check"}, "operator "+s.Net.OperatorOf("node-2"))
	heal()
	s.await("the repair", func() bool { return s.ends(exit.Done, "check", "--read-data") })
}

func (s *bucketShop) isUnusableWithoutItsCommit() {
	s.Run(0, "forget", s.commit, "--apply", "--phrase-file", s.Kit)
	s.prints(exit.Attention, []string{"status", "--exit-code"}, "not safe", "their newest commit was deleted")
	s.Run(exit.Integrity.Code, "restore", "--bucket", "photos", "--target", s.Path("none"))
	s.Run(exit.Integrity.Code, "check")
	s.Run(exit.Integrity.Code, "drill")
}
