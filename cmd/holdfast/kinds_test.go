//go:build slow

package main

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/gateway/bucketpast"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault/datakind"
)

// everyKind is a vault with one item of each kind of data. Each item has segments of its own.
type everyKind struct {
	*shoptest.Shop
	content map[datakind.Kind][]byte
}

// kindCase says how to store an item of a kind, and how to get it back. A new kind needs one.
type kindCase struct {
	store   func(v *everyKind, content []byte)
	name    string   // by which check names it
	offline []string // the flags of recover --offline that restore it
	python  []string // the command of the Python reader that restores it, before its target
}

func kindCases() map[datakind.Kind]kindCase {
	inBucket := func(store func(*everyKind, []byte), name, bucket string) kindCase {
		return kindCase{store, name, []string{"--bucket", bucket}, []string{"extract-bucket", bucket}}
	}
	return map[datakind.Kind]kindCase{
		datakind.Snapshots:      {(*everyKind).backup, "orders.sql of snapshot", nil, []string{"extract", "all"}},
		datakind.Objects:        {(*everyKind).put, "(report.pdf)", []string{"--objects"}, []string{"extract", "all"}},
		datakind.BucketObjects:  inBucket((*everyKind).putInBucket, "cat.jpg of bucket photos", "photos"),
		datakind.LockedVersions: inBucket((*everyKind).lock, "ledger of bucket tax, locked version", "tax"),
		datakind.IPFSRoots:      inBucket((*everyKind).pin, "(site.car)", "_ipfs"),
	}
}

// itemSize makes an item's shards larger than all others.
const itemSize = 400_000

func newEveryKind(t *testing.T) *everyKind {
	v := &everyKind{Shop: shoptest.New(t), content: map[datakind.Kind][]byte{}}
	for i, kind := range datakind.All() {
		c, ok := kindCases()[kind]
		if !ok {
			t.Fatalf("kindCases has no case for %s", kind)
		}
		v.content[kind] = make([]byte, itemSize)
		_, _ = rand.NewChaCha8([32]byte{byte(i)}).Read(v.content[kind]) // it never fails
		c.store(v, v.content[kind])
	}
	v.withStore(func(s *bucketvault.Store) { // so many rows that their run replaces those which share a log with an item
		var items []bucket.Item
		for i := range 60 {
			items = append(items, bucket.Item{Key: fmt.Sprint("note ", i), Content: []byte("note")})
		}
		v.Must(bucket.PutMany(t.Context(), s, "notes", items))
	})
	return v
}

func (v *everyKind) backup(content []byte) {
	v.Backup("till", "orders.sql", content)
	v.Run(0, "hold", "latest", "--until", "1y")
}

func (v *everyKind) put(content []byte) {
	v.Must(os.WriteFile(v.Path("report.pdf"), content, 0o600))
	v.Run(0, "put", v.Path("report.pdf"))
	out, _ := v.Run(0, "snapshots", "--objects", "--json")
	ids := regexp.MustCompile(`"short_id":"(\w+)"`).FindAllStringSubmatch(out, -1)
	v.Run(0, "hold", ids[len(ids)-1][1], "--until", "1y")
}

func (v *everyKind) withStore(use func(*bucketvault.Store)) {
	home, err := cli.Home()
	v.Must(err)
	s, err := bucketvault.OpenStore(v.Context(), bucketvault.Config{Home: home, Name: "shop", Writes: true}, tablestore.Config{})
	v.Must(err)
	defer func() { v.Must(s.Close(v.Context())) }()
	tick, limit := time.NewTicker(20*time.Millisecond), time.After(backgroundLimit)
	defer tick.Stop()
	for !s.State().Writable {
		select {
		case <-tick.C:
		case <-limit:
			v.Fatal("the store does not become writable: ", s.State().Why)
		}
	}
	use(s)
}

func (v *everyKind) putInBucket(content []byte) {
	v.withStore(func(s *bucketvault.Store) {
		v.Must(bucket.PutMany(v.Context(), s, "photos", []bucket.Item{{Key: "cat.jpg", Content: content}}))
	})
}

// lock stores a locked version, which ends below a delete marker. Another is dropped from the bucket, and only its hold keeps it.
func (v *everyKind) lock(content []byte) {
	v.withStore(func(s *bucketvault.Store) {
		ctx, settings := v.Context(), bucket.Settings{Versioning: bucket.Versioned, Locking: true}
		settings.Default = bucket.Retention{Mode: bucket.Governance, Years: 7}
		v.Must(s.Update(ctx, func(tx table.Tx) error { _, err := bucket.Create(tx, "tax", settings); return err }))
		v.Must(bucket.PutMany(ctx, s, "tax", []bucket.Item{{Key: "ledger", Content: content}}))
		_, err := s.Commit(ctx)
		v.Must(err)
		_, err = bucketpast.New(s.Store, s.Vault).Upkeep(ctx)
		v.Must(err)
		v.Must(bucket.PutMany(ctx, s, "tax", []bucket.Item{{Key: "invoice", Content: []byte("the dropped invoice")}}))
		_, err = bucketpast.New(s.Store, s.Vault).Upkeep(ctx)
		v.Must(err)
		invoice, err := bucket.Get(ctx, s, "tax", "invoice")
		v.Must(err)
		for _, d := range []bucket.Deletion{{Key: "ledger"}, {Key: "invoice", Version: invoice.Version(), Bypass: true}} {
			v.Must(bucket.Update(ctx, s, "tax", func(e *bucket.Editor) error { _, err := e.Delete(d); return err }))
		}
	})
}

// pin imports a CAR file whose root is one raw block.
func (v *everyKind) pin(content []byte) {
	sum := sha256.Sum256(content)
	root := append([]byte{1, 0x55, 0x12, 32}, sum[:]...)
	header := slices.Concat([]byte("\xa2\x65roots\x81\xd8\x2a\x58\x25\x00"), root, []byte("\x67version\x01"))
	length := binary.AppendUvarint(nil, uint64(len(root)+len(content)))
	v.Must(os.WriteFile(v.Path("site.car"), slices.Concat([]byte{byte(len(header))}, header, length, root, content), 0o600))
	v.Run(0, "import", "car", v.Path("site.car"))
}

// wantEveryKind runs a command as text and as JSON. Both must account for each kind: as handled, or as left out for a reason.
func (v *everyKind) wantEveryKind(args ...string) {
	v.Helper()
	out, said := v.Run(0, args...)
	text := strings.Join(strings.Fields(out+said), " ")
	out, _ = v.Run(0, append(args, "--json")...)
	report := v.reportIn(out)
	for i, kind := range datakind.All() {
		if !strings.Contains(text, kind.Singular()) && !strings.Contains(text, kind.Plural()) {
			v.Errorf("the text does not name %s:\n%s", kind.Plural(), text)
		}
		if i >= len(report) || report[i].Kind != kind {
			v.Fatalf("the JSON does not report on %s:\n%s", kind, out)
		}
		if c := report[i]; c.LeftOut == datakind.Unhandled || c.LeftOut == "" && c.Count != nil && *c.Count == 0 || c.Damaged {
			v.Errorf("the JSON overlooks %s:\n%s", kind, out)
		}
	}
}

func (v *everyKind) reportIn(out string) (report datakind.Report) {
	for line := range strings.Lines(out) {
		var m struct{ Kinds datakind.Report }
		if v.Must(json.Unmarshal([]byte(line), &m)); m.Kinds != nil {
			report = m.Kinds
		}
	}
	return report
}

// wantIn expects a file below a folder that ends in some content, as a CAR file does too.
func (v *everyKind) wantIn(dir string, content []byte) {
	v.Helper()
	found := false
	v.Must(filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		found = found || err == nil && e.Type().IsRegular() && strings.HasSuffix(v.Read(path), string(content))
		return err
	}))
	if !found {
		v.Errorf("no file in %s has the %d bytes", dir, len(content))
	}
}

// in returns the vault for a subtest, on the machine that has filled it.
func (v everyKind) in(t *testing.T) *everyKind {
	v.Shop = v.In(t)
	v.On("first")
	return &v
}

func (v *everyKind) fromDisks(args ...string) []string {
	disks := []string{"--from", v.Net.NodeDir("node-1"), "--from", v.Net.NodeDir("node-3")}
	return slices.Concat([]string{"recover", "--offline", "--phrase-file", v.Kit}, disks, args)
}

// This is the test of the rule that every operation on a whole vault handles each kind of data, or says what it left out.
func TestEveryOperationMeetsEveryKind(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	v := newEveryKind(t)
	for name, args := range map[string][]string{
		"check":     {"check", "--read-data"},
		"status":    {"status", "--verbose"},
		"stats":     {"stats"},
		"drill":     {"drill"},
		"whatif":    {"whatif", "--lose", "operator=op-1"},
		"hold list": {"hold", "list"},
		"offline":   v.fromDisks("--target", v.Path("offline")),
		"missing":   {"recover", "missing", "--phrase-file", v.Kit, "--from", v.Net.NodeDir("node-1"), "--from", v.Net.NodeDir("node-2")},
		"list":      v.fromDisks("--list"),
	} {
		t.Run(name, func(t *testing.T) { v.in(t).wantEveryKind(args...) })
	}
	t.Run("recover", func(t *testing.T) {
		w := v.in(t)
		w.On("new")
		w.wantEveryKind("recover", "--phrase-file", v.Kit, "--target", v.Path("online"))
	})
	t.Run("copy", func(t *testing.T) { v.in(t).copyToSecondVault() })
	t.Run("from disks", func(t *testing.T) { v.in(t).recoverFromDisks() })
	t.Run("python", func(t *testing.T) {
		v.in(t).rescueWithPython("python", v.Net.NodeDir("node-2"), v.Net.NodeDir("node-4"))
	})
	t.Run("off-site", func(t *testing.T) { v.in(t).recoverFromCopy() })
	t.Run("locked", func(t *testing.T) { v.in(t).findLocked() })
	t.Run("damage", func(t *testing.T) { v.in(t).loseEveryItem() })
	t.Run("put back", func(t *testing.T) { v.in(t).putBack() })
}

// copyToSecondVault uses a machine of its own, so that the first one keeps its single vault.
func (v *everyKind) copyToSecondVault() {
	v.Run(0, "loss", "accept", "--bucket", "tax") // or else the move carries the state before it too
	v.On("mover")
	v.Run(0, "recover", "--phrase-file", v.Kit)
	v.wantEveryKind("vault", "move", "--yes", "--no-switch")
	v.wantEveryKind("copy", "--to", "shop-new", "--dry-run")
	v.wantEveryKind("copy", "--to", "shop-new", "--dry-run", "--buckets")
}

func (v *everyKind) recoverFromDisks() {
	for kind, c := range kindCases() {
		v.Run(0, v.fromDisks(append(c.offline, "--target", v.Path("disks", string(kind)))...)...)
		v.wantIn(v.Path("disks", string(kind)), v.content[kind])
	}
	v.wantIn(v.Path("disks", string(datakind.LockedVersions), "%versions"), []byte("the dropped invoice"))
}

func (v *everyKind) rescueWithPython(into string, disks ...string) {
	const python = "/usr/bin/python3"
	needs := exec.CommandContext(v.Context(), python, "-c", "import cbor2, mnemonic, nacl, zstandard, shutil; assert shutil.which('b3sum')")
	if err := needs.Run(); err != nil {
		v.Skip("needs the packages that docs/rescue/README.md lists")
	}
	age, err := exec.CommandContext(v.Context(), "go", "tool", "-n", "age").Output()
	v.Must(err)
	rescue := func(args ...string) string {
		from := []string{"-B", "../../docs/rescue/rescue.py", "--phrase-file", v.Kit}
		for _, disk := range disks {
			from = append(from, "--from", disk)
		}
		cmd := exec.CommandContext(v.Context(), python, append(from, args...)...)
		cmd.Env = append(os.Environ(), "PATH="+filepath.Dir(strings.TrimSpace(string(age)))+":"+os.Getenv("PATH"))
		out, err := cmd.CombinedOutput()
		if err != nil {
			v.Fatalf("%q: %v\n%s", args, err, out)
		}
		return string(out)
	}
	listed := rescue("snapshots")
	for kind, c := range kindCases() {
		target := v.Path(into, strings.Join(c.python, " "))
		if _, err := os.Stat(target); err != nil {
			rescue(append(c.python, target)...)
		}
		v.wantIn(target, v.content[kind])
		if kind != datakind.Snapshots {
			v.Has(listed, kind.Plural())
		}
	}
	v.Has(rescue("locked"), "hidden", "dropped")
	v.wantSameNames(v.Path(into, "extract-bucket tax", "%versions"), v.Path("disks", string(datakind.LockedVersions), "%versions"))
}

func (v *everyKind) wantSameNames(a, b string) {
	v.Helper()
	first, err := fs.Glob(os.DirFS(a), "*")
	v.Must(err)
	if second, _ := fs.Glob(os.DirFS(b), "*"); len(first) != 2 || second != nil && !slices.Equal(first, second) {
		v.Errorf("the readers name the versions %q and %q", first, second)
	}
}

func (v *everyKind) findLocked() {
	for _, args := range [][]string{{"bucket", "locked"}, v.fromDisks("--list", "--bucket", "tax")} {
		out, _ := v.Run(0, args...)
		v.Has(out, "hidden", "ledger", "dropped", "invoice", "governance until")
	}
	_, said := v.Run(0, "restore", "--bucket", "tax", "--target", v.Path("current"))
	v.Has(said, "left out: 2 locked versions", "--versions locked")
	v.Run(0, "restore", "--bucket", "tax", "--versions", "locked", "--target", v.Path("versions"))
	v.wantIn(v.Path("versions"), v.content[datakind.LockedVersions])
	v.wantIn(v.Path("versions"), []byte("the dropped invoice"))
}

// loseEveryItem destroys three of the four shards of each item's content.
func (v *everyKind) loseEveryItem() {
	for _, path := range v.ShardFiles() {
		if info, err := os.Stat(path); err == nil && info.Size() > itemSize/4 && !strings.HasPrefix(path, v.Net.NodeDir("node-4")) {
			v.Must(os.Remove(path))
		}
	}
	text, _ := v.Run(exit.OutOfReach.Code, "check")
	out, _ := v.Run(exit.OutOfReach.Code, "check", "--json")
	for kind, c := range kindCases() {
		if !regexp.MustCompile("(?m)^lost: .*"+regexp.QuoteMeta(c.name)).MatchString(text) || !v.reportIn(out).Of(kind).Damaged {
			v.Errorf("check does not name the lost item among the %s:\n%s", kind.Plural(), text)
		}
	}
	if n := strings.Count(out, `"message_type":"damage"`); n != len(datakind.All()) {
		v.Errorf("check names %d items:\n%s", n, out)
	}
	v.On("salvager")
	v.Run(0, "recover", "--phrase-file", v.Kit)
	out, _ = v.Run(exit.Unread.Code, "vault", "move", "--yes", "--json")
	for _, kind := range datakind.All() {
		if !strings.Contains(out, `"message_type":"move_lost","v":1,"kind":"`+string(kind)) || !v.reportIn(out).Of(kind).Damaged {
			v.Errorf("vault move does not name the lost item among the %s:\n%s", kind.Plural(), out)
		}
	}
}

// putBack runs after the loss, which must not stop it.
func (v *everyKind) putBack() {
	out, _ := v.Run(0, "bucket", "put-back", "tax", "invoice", "--yes")
	v.Has(out, "returned from holds     1 version")
	if out, _ = v.Run(0, "dump", "--bucket", "tax", "invoice"); out != "the dropped invoice" {
		v.Errorf("the bucket has %q", out)
	}
}
