//go:build slow

package scenario

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/erasure"
	"holdfast/gateway/bucketvault"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// bucketStory leaves in a folder what vault/testdata/buckets-1.md describes.
type bucketStory struct {
	t     *testing.T
	dir   string
	net   *testnet.Network
	kit   local.Kit
	store *bucketvault.Store
	kill  func()            // ends the store without a last commit
	files map[string][]byte // that a restore gives now, by bucket and path
	noise *rand.ChaCha8
}

// newBucketStory starts a network with a vault.
func newBucketStory(t *testing.T, dir string) *bucketStory {
	s := &bucketStory{t: t, dir: dir, files: map[string][]byte{}, noise: rand.NewChaCha8([32]byte{40})}
	var err error
	s.net, err = testnet.InProcess(t.Context(), testnet.Config{Dir: filepath.Join(dir, "net"), Nodes: 4, Operators: 4})
	must(t, err)
	t.Cleanup(func() { must(t, s.net.Down(context.Background())) })
	s.create()
	return s
}

func tellBucketStory(t *testing.T, dir string) {
	s := newBucketStory(t, dir)
	defer func() { must(t, s.net.Down(context.Background())) }()
	s.open("office", tablestore.Config{})
	s.firstWrites()
	s.mark("first")
	s.remove("shop", "gone", "gone")
	s.put("docs", "price list", "price list", []byte("second version"))
	s.commit()
	s.put("shop", "recovered by the takeover", "recovered by the takeover", s.random(3000))
	s.mark("second")
	s.kill()
	s.backup()
	s.open("gateway", tablestore.Config{Owner: s.kit.Entropy.OwnerKey()})
	s.put("shop", "after the takeover", "after the takeover", s.random(3000))
	s.commit()
	s.put("shop", "uncommitted", "uncommitted", s.random(5000))
	s.mark("third")
	s.remove("docs", "price list", "price list")
	s.put("shop", "last", "last", s.random(2000))
	s.mark("last")
	wait(t, "all rows", func() bool { return len(s.store.Stats().Behind) == 0 })
	s.kill()
}

func (s *bucketStory) machine(name string) (Machine, local.Home) {
	m := Machine{Program: program, Dir: filepath.Join(s.dir, name)}
	return m, local.Home{Dir: m.Home(), Cache: m.Cache()}
}

func (s *bucketStory) create() {
	options := local.Options{Now: time.Now, Wait: time.Minute}
	_, home := s.machine("office")
	_, _, err := vault.Create(s.t.Context(), home, vault.CreateOptions{
		Name: "shop", Bootstrap: s.net.Bootstrap(), Code: erasure.Code{K: 2, N: 4}, Rights: ledger.Full, Device: "office", Options: options,
		Expiry: ledger.Expiry{After: 30 * 24 * 3600}, KeepKit: func(k local.Kit) error { s.kit = k; return nil },
	})
	must(s.t, err)
	s.write("kit.txt", []byte(s.kit.Text()))
	_, home = s.machine("gateway")
	_, err = devices.Claim(s.t.Context(), home, devices.ClaimOptions{
		Kit: s.kit, Name: "shop", Bootstrap: s.net.Bootstrap(), Device: "gateway", Rights: ledger.Gateway, Enrol: true, Options: options,
	})
	must(s.t, err)
}

func (s *bucketStory) open(machine string, c tablestore.Config) {
	_, home := s.machine(machine)
	options := local.Options{Now: time.Now, Wait: time.Minute}
	store, err := bucketvault.OpenStore(s.t.Context(), bucketvault.Config{Home: home, Name: "shop", Options: options, Writes: true}, c)
	must(s.t, err)
	s.store, s.kill = store, sync.OnceFunc(func() {
		ended, cancel := context.WithCancel(context.Background())
		cancel()
		_ = store.Close(ended)
	})
	s.t.Cleanup(s.kill)
}

func (s *bucketStory) firstWrites() {
	s.again(func(ctx context.Context) error {
		return s.store.Update(ctx, func(tx table.Tx) error {
			_, err := bucket.Edit(tx, "docs")
			if errors.Is(err, bucket.ErrNoBucket) {
				_, err = bucket.Create(tx, "docs", bucket.Settings{Versioning: bucket.Versioned})
			}
			return err
		})
	})
	s.put("docs", "price list", "price list", []byte("first version"))
	long := strings.Repeat("长", 341)
	for _, pair := range [][2]string{
		{"a", "a%file"}, {"a/b", "a/b"}, {"a//b", "a/%folder/b"}, {"a/", "a/%file"}, {"../../x", "..%folder/..%folder/x"},
		{"/etc/x", "%folder/etc/x"}, {"50% off+.jpg", "50% off+.jpg"}, {"nul\x00", "nul%00%file"}, {"gone", "gone"},
		{long, long[:198] + "%~" + longKeyHash + "%file"},
	} {
		s.put("shop", pair[0], pair[1], []byte("content of "+pair[0]))
	}
	s.put("shop", "empty", "empty", nil)
	s.put("shop", "chunks", "chunks", append(bytes.Repeat([]byte("compressible "), 90_000), s.random(40_000)...))
	s.multipart("parts", bytes.Repeat([]byte("first part "), 480_000), s.random(1000))
	s.commit()
	s.put("shop", "between commits", "between commits", s.random(1000))
}

// longKeyHash begins the SHA-256 of the longest key.
const longKeyHash = "586f089f173dd74d60ae725e919ae221"

func (s *bucketStory) random(size int) []byte {
	p := make([]byte, size)
	_, _ = s.noise.Read(p)
	return p
}

// again repeats a step while nodes are too slow.
func (s *bucketStory) again(step func(context.Context) error) {
	s.t.Helper()
	var err error
	wait(s.t, "a write", func() bool { err = step(s.t.Context()); return !errors.Is(err, table.ErrUnavailable) })
	must(s.t, err)
}

func (s *bucketStory) put(name, key, path string, content []byte) {
	s.again(func(ctx context.Context) error {
		return bucket.PutMany(ctx, s.store, name, []bucket.Item{{Key: key, Content: content}})
	})
	s.files[name+"/"+path] = content
}

func (s *bucketStory) remove(name, key, path string) {
	s.again(func(ctx context.Context) error {
		return bucket.Update(ctx, s.store, name, func(e *bucket.Editor) error { _, err := e.Delete(bucket.Deletion{Key: key}); return err })
	})
	delete(s.files, name+"/"+path)
}

// multipart gives the parts the numbers 1, 3 and so on.
func (s *bucketStory) multipart(key string, parts ...[]byte) {
	s.again(func(ctx context.Context) error {
		upload, choices := &bucket.Upload{Key: key}, []bucket.Choice{}
		err := bucket.Update(ctx, s.store, "shop", func(e *bucket.Editor) error { return e.Begin(upload) })
		for i := 0; i < len(parts) && err == nil; i++ {
			part := &bucket.Part{Number: 2*i + 1, Digest: bucket.Digest{Size: int64(len(parts[i])), ETag: bucket.ETag{MD5: md5.Sum(parts[i])}}}
			choices, err = append(choices, bucket.Choice{Number: part.Number, ETag: part.ETag.String()}), s.putPart(ctx, upload, part, parts[i])
		}
		if err != nil {
			return err
		}
		return bucket.Update(ctx, s.store, "shop", func(e *bucket.Editor) error {
			_, err := e.Complete(key, upload.ID, choices, bucket.Condition{})
			return err
		})
	})
	s.files["shop/"+key] = bytes.Join(parts, nil)
}

func (s *bucketStory) putPart(ctx context.Context, upload *bucket.Upload, part *bucket.Part, content []byte) error {
	u := s.store.NewUpload()
	defer u.Close()
	for plain := range slices.Chunk(content, table.ChunkSize) {
		if err := u.Add(ctx, plain); err != nil {
			return err
		}
	}
	return s.store.Update(ctx, func(tx table.Tx) error {
		e, err := bucket.Edit(tx, "shop")
		if err != nil {
			return err
		}
		part.Chunks = tx.Chunks(u)
		return e.PutPart(upload, part)
	})
}

func (s *bucketStory) commit() {
	wait(s.t, "a commit", func() bool { _, err := s.store.Commit(s.t.Context()); return err == nil })
}

func (s *bucketStory) backup() {
	s.write("source/note.txt", []byte("a snapshot beside the buckets"))
	m, _ := s.machine("office")
	report, err := m.Run(s.t.Context(), "backup", "--host", "office", filepath.Join(s.dir, "source"))
	if must(s.t, err); !report.Was(0, 4) {
		s.t.Fatal(report)
	}
}

// mark stores the files of this moment and a second in which nothing changes.
func (s *bucketStory) mark(name string) {
	now := func() (at time.Time) {
		s.again(func(ctx context.Context) error {
			return s.store.Update(ctx, func(tx table.Tx) error { at = tx.Time(); return nil })
		})
		return at.UTC().Truncate(time.Second)
	}
	at := now()
	wait(s.t, "the next second", func() bool { return now().After(at) })
	s.write("states/"+name+"/time", []byte(at.Format(time.RFC3339)))
	for path, content := range s.files {
		s.write("states/"+name+"/"+path, content)
	}
}

func (s *bucketStory) write(path string, content []byte) {
	path = filepath.Join(s.dir, path)
	must(s.t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)))
}
