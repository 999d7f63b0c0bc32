package archiver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/leaktest"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func TestMain(m *testing.M) { os.Exit(leaktest.Run(m)) }

// The tree has the whole way from the root, with the real metadata of what is on
// it, and nothing else there.
func TestArchivePaths(t *testing.T) {
	dir := t.TempDir()
	for _, f := range []string{"shop/db/data", "shop/web/index", "mail/box", "mail/other", "not"} {
		snapshottest.PutFile(t, filepath.Join(dir, f), f)
	}
	if err := os.Chmod(filepath.Join(dir, "mail"), 0o711); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("shop", filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	m := snapshottest.NewMemStore()
	root, stats := archive(t, m, Options{}, "shop/web", filepath.Join(dir, "mail/box"), "link", "./link/db")
	got := snapshottest.Paths(t, m, root, dir)
	// The link leads to more than was given: it becomes what it leads to.
	want := []string{"", "/link", "/link/db", "/link/db/data", "/link/web", "/link/web/index", "/mail", "/mail/box", "/shop", "/shop/web", "/shop/web/index"}
	for i := range want {
		want[i] = dir + want[i]
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	if n := snapshottest.Find(t, m, root, dir+"/mail"); n.Mode != 0o711 || n.MTime == (snapshot.Time{}) {
		t.Errorf("an ancestor without its metadata: %+v", n)
	}
	if stats.Files < 2 || stats.Unread != 0 {
		t.Errorf("%+v", stats)
	}
}

// What is missing is listed; if nothing is there, that is an error.
func TestArchiveMissing(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, filepath.Join(dir, "a/x"), "x")
	gone := filepath.Join(dir, "a/gone")
	a := Archiver{Sink: snapshottest.NewMemStore()}
	_, stats, unread, err := a.Paths(t.Context(), []string{dir, gone})
	if err != nil || stats.Unread != 1 || len(unread) != 1 || string(unread[0].Path) != gone {
		t.Errorf("%+v %v %v", stats, unread, err)
	}
	_, _, unread, err = a.Paths(t.Context(), []string{gone})
	if !errors.Is(err, snapshot.ErrNoSource) || len(unread) != 1 {
		t.Errorf("%v %v", unread, err)
	}
	if _, _, _, err := a.Paths(t.Context(), nil); !errors.Is(err, snapshot.ErrNoSource) {
		t.Error(err)
	}
}

func TestArchiveExcludes(t *testing.T) {
	dir := t.TempDir()
	for _, f := range []string{
		"keep", "a.tmp", "A.TMP", "sub/b.tmp", "cache/CACHEDIR.TAG", "cache/x", "fake/CACHEDIR.TAG", "fake/x",
		"nob/.nobackup", "nob/x", "nob/d/y", "hdr/.skip", "hdr/x", "hdr2/.skip", "hdr2/x", "given/x.tmp", "fn/secret",
	} {
		content := f
		switch f {
		case "cache/CACHEDIR.TAG":
			content = snapshot.CacheTag + "\n# more"
		case "hdr/.skip":
			content = "yes, skip"
		}
		snapshottest.PutFile(t, filepath.Join(dir, f), content)
	}
	exclude, err := snapshot.NewMatcher([]string{"*.tmp"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var events []string
	m := snapshottest.NewMemStore()
	root, stats := archive(t, m, Options{
		Exclude:          exclude,
		ExcludeCaches:    true,
		ExcludeIfPresent: []string{".nobackup", ".skip:yes"},
		Excludes: []func(string, *snapshot.Node) bool{func(path string, n *snapshot.Node) bool {
			return n.Type == snapshot.File && strings.HasSuffix(path, "/secret")
		}},
		Progress: func(e snapshot.Event) {
			if e.Action == snapshot.Excluded {
				events = append(events, strings.TrimPrefix(e.Path, dir))
			}
		},
	}, dir, filepath.Join(dir, "given/x.tmp"))
	var got []string
	for _, p := range snapshottest.Paths(t, m, root, dir)[1:] {
		got = append(got, strings.TrimPrefix(p, dir+"/"))
	}
	want := strings.Fields("A.TMP cache cache/CACHEDIR.TAG fake fake/CACHEDIR.TAG fake/x fn given given/x.tmp hdr hdr/.skip hdr2 hdr2/.skip hdr2/x keep nob nob/.nobackup sub")
	if !slices.Equal(got, want) {
		t.Errorf("\n got %q\nwant %q", got, want)
	}
	if want := strings.Fields("/a.tmp /cache/x /fn/secret /hdr/x /nob/d /nob/x /sub/b.tmp"); !slices.Equal(events, want) {
		t.Errorf("excluded %q, want %q", events, want)
	}
	if stats.Files != 10 {
		t.Errorf("%+v", stats)
	}
}

func TestArchiveBadRules(t *testing.T) {
	for _, rule := range []string{"", ":x", "a/b", "..", "/etc/x:y"} {
		a := Archiver{Options: Options{ExcludeIfPresent: []string{rule}}}
		if _, _, _, err := a.Paths(t.Context(), []string{t.TempDir()}); !errors.Is(err, snapshot.ErrPattern) {
			t.Errorf("%q: %v", rule, err)
		}
	}
}

// Below an excluded directory only what was given by name is stored.
func TestArchiveGivenInExcluded(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, filepath.Join(dir, "out/deep/in/file"), "x")
	snapshottest.PutFile(t, filepath.Join(dir, "out/deep/other"), "x")
	snapshottest.PutFile(t, filepath.Join(dir, "out/not"), "x")
	m := snapshottest.NewMemStore()
	root, _ := archive(t, m, Options{Exclude: snapshottest.Matcher(t, "out")}, dir, filepath.Join(dir, "out/deep/in"))
	var got []string
	for _, p := range snapshottest.Paths(t, m, root, dir)[1:] {
		got = append(got, strings.TrimPrefix(p, dir+"/"))
	}
	if want := strings.Fields("out out/deep out/deep/in out/deep/in/file"); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// A dry run counts the same and stores nothing.
func TestArchiveDryRun(t *testing.T) {
	dir := t.TempDir()
	snapshottest.RandomTree(t, snapshottest.NewRandom(t), dir, 150)
	snapshottest.PutFile(t, filepath.Join(dir, "file"), "content")
	m := snapshottest.NewMemStore()
	_, want := archive(t, m, Options{}, dir)
	count := new(snapshot.Counters)
	dry := Archiver{Options: Options{Counters: count}}
	root, got, _, err := dry.Paths(t.Context(), []string{dir})
	want.Added = 0
	if err != nil || got != want || root != (seal.ChunkID{}) {
		t.Errorf("%+v, want %+v (%v)", got, want, err)
	}
	if count.Files.Load() != want.Files || count.Bytes.Load() != want.Bytes {
		t.Errorf("counters: %d files, %d bytes", count.Files.Load(), count.Bytes.Load())
	}
}

// The same tree gives the same objects, however many files are read at once.
func TestArchiveIsDeterministic(t *testing.T) {
	dir := t.TempDir()
	snapshottest.RandomTree(t, snapshottest.NewRandom(t), dir, 150)
	snapshottest.PutFile(t, filepath.Join(dir, "file"), "content")
	m := snapshottest.NewMemStore()
	tree := func(workers int) seal.ChunkID { // the parents may change meanwhile
		root, _ := archive(t, m, Options{Workers: workers}, dir)
		return snapshottest.Find(t, m, root, dir).Tree
	}
	first := tree(1)
	for workers := range 4 {
		if tree(workers+2) != first {
			t.Errorf("another tree with %d workers", workers+2)
		}
	}
}

// Small files may wait for a slow one before them, and directories too; the walk
// waits when they are too many, and goes on.
func TestArchiveSlowFirstFile(t *testing.T) {
	const window = 16
	dir := t.TempDir()
	snapshottest.PutFile(t, filepath.Join(dir, "00slow"), "slow")
	for i := range 4 * window {
		name := fmt.Sprintf("%05d", i)
		if i%3 == 0 {
			name += "/inside"
		}
		snapshottest.PutFile(t, filepath.Join(dir, name), name)
	}
	m := snapshottest.NewMemStore()
	enough := make(chan struct{})
	m.DuringFile = func(first []byte) {
		if string(first) == "slow" {
			<-enough
		}
	}
	files := 0
	run := newArchiving(m, Options{Workers: 2, Progress: func(e snapshot.Event) {
		if e.Type != snapshot.File || e.Action != snapshot.Done {
			return
		}
		if files++; files == window-6 { // files and directories: the window is nearly full
			close(enough)
		}
	}})
	run.window = make(chan struct{}, window)
	ctx, cancel := context.WithCancelCause(t.Context())
	run.cancel = cancel
	root, err := run.paths(ctx, newSources([]string{dir}))
	if err != nil || run.stats().Files != 4*window+1 {
		t.Fatalf("%+v %v", run.stats(), err)
	}
	if got := snapshottest.Paths(t, m, root, dir); !slices.IsSorted(got) {
		t.Error("out of order")
	}
	if len(run.window) != 0 {
		t.Errorf("%d nodes still wait", len(run.window))
	}
}

// An error of the sink ends the backup at once and leaves nothing running.
func TestArchiveSinkFails(t *testing.T) {
	dir := t.TempDir()
	for i := range 150 {
		snapshottest.PutFile(t, filepath.Join(dir, fmt.Sprintf("%d/%d", i%7, i)), strings.Repeat("x", i))
	}
	broken := errors.New("broken")
	for _, after := range []int{0, 3, 70} {
		s := &brokenSink{MemStore: snapshottest.NewMemStore(), left: after, err: broken}
		a := Archiver{Sink: s}
		_, _, _, err := a.Paths(t.Context(), []string{dir})
		if !errors.Is(err, broken) {
			t.Errorf("after %d: %v", after, err)
		}
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	stop := errors.New("stop")
	a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{Progress: func(snapshot.Event) { cancel(stop) }}}
	if _, _, _, err := a.Paths(ctx, []string{dir}); !errors.Is(err, stop) {
		t.Errorf("cancelled: %v", err)
	}
}

// brokenSink fails after some calls.
type brokenSink struct {
	*snapshottest.MemStore
	left int
	err  error
}

func (b *brokenSink) use() error {
	b.Mu.Lock()
	defer b.Mu.Unlock()
	if b.left--; b.left < 0 {
		return b.err
	}
	return nil
}

func (b *brokenSink) File(ctx context.Context, r io.Reader) (snapshot.Content, error) {
	if err := b.use(); err != nil {
		return snapshot.Content{}, err
	}
	return b.MemStore.File(ctx, r)
}

func (b *brokenSink) Tree(ctx context.Context, p []byte) (seal.ChunkID, error) {
	if err := b.use(); err != nil {
		return seal.ChunkID{}, err
	}
	return b.MemStore.Tree(ctx, p)
}

// A sink that loses bytes is found out.
func TestArchiveSinkLies(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, filepath.Join(dir, "x"), "content")
	a := Archiver{Sink: lyingSink{snapshottest.NewMemStore()}}
	if _, _, _, err := a.Paths(t.Context(), []string{dir}); !errors.Is(err, snapshot.ErrContent) {
		t.Error(err)
	}
}

type lyingSink struct{ *snapshottest.MemStore }

func (l lyingSink) File(ctx context.Context, r io.Reader) (snapshot.Content, error) {
	c, err := l.MemStore.File(ctx, r)
	c.Rows = c.Rows[:0]
	return c, err
}

func TestStream(t *testing.T) {
	m := snapshottest.NewMemStore()
	content := bytes.Repeat([]byte("row\n"), 10000)
	a := Archiver{Sink: m, Options: Options{Now: func() time.Time { return time.Unix(5, 6) }}}
	for name, path := range map[string]string{"dump.sql": "/dump.sql", "/db/all/../dump.sql": "/db/dump.sql"} {
		root, stats, err := a.Stream(t.Context(), name, bytes.NewReader(content))
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		if err := snapshot.Dump(t.Context(), m.Source(), root, path, &out); err != nil || !bytes.Equal(out.Bytes(), content) {
			t.Errorf("%d bytes came back as %d: %v", len(content), out.Len(), err)
		}
		n := snapshottest.Find(t, m, root, path)
		if n.MTime != (snapshot.Time{5, 6}) || n.Mode != 0o600 || stats.Files != 1 || stats.Bytes != int64(len(content)) {
			t.Errorf("%+v %+v", n, stats)
		}
	}
	broken := errors.New("the command failed")
	r := io.MultiReader(strings.NewReader("half"), iotestErr{broken})
	if _, _, err := a.Stream(t.Context(), "x", r); !errors.Is(err, broken) {
		t.Errorf("a failing stream: %v", err)
	}
	for _, name := range []string{"", "/", "..", "a\x00b", strings.Repeat("x", snapshot.MaxName+1)} {
		if _, _, err := a.Stream(t.Context(), name, strings.NewReader("x")); err == nil {
			t.Errorf("%.10q is accepted as a name", name)
		}
	}
}

type iotestErr struct{ err error }

func (e iotestErr) Read([]byte) (int, error) { return 0, e.err }
