//go:build slow

package commandtest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/dev/deadport"
	"holdfast/internal/dev/effort"
	"holdfast/snapshot"
	"holdfast/testnet"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault/local"
	"holdfast/vault/restore"
)

// The worst day of one vault, with the network alive. The last part destroys data.
func TestWorstDay(t *testing.T) {
	effort.Slow(t)
	s, film := shoptest.New(t), clitest.Noise(6<<20)
	s.Backup("web", "film", film[:5<<20])
	before := s.ShardFiles()
	s.Backup("web", "film", film)
	filmEnd := slices.DeleteFunc(s.ShardFiles(), func(path string) bool {
		info, err := os.Stat(path)
		return err != nil || info.Size() < 100<<10 || slices.Contains(before, path)
	})
	s.Backup("db", "shop.sql", []byte("good"))
	good := time.Now().Format(time.RFC3339Nano)
	s.Backup("db", "shop.sql", []byte("encrypted"))

	t.Run("wrong clock", func(t *testing.T) { recoverWithWrongClock(s.In(t), film) })
	t.Run("second run", func(t *testing.T) { recoverAgain(s.In(t)) })
	t.Run("report", func(t *testing.T) { reportInTarget(s.In(t)) })
	t.Run("own keys", func(t *testing.T) { restoreAroundKeys(s.In(t)) })
	t.Run("pointer", func(t *testing.T) { recoverByPointer(s.In(t)) })
	t.Run("pointer in the kit", func(t *testing.T) { recoverByKitPointer(s.In(t)) })
	t.Run("trash", func(t *testing.T) { rewindIntoTrash(s.In(t), good) })
	withSystem(s, t, film)
	t.Run("loss", func(t *testing.T) { recoverDespiteLoss(s.In(t), film, filmEnd) })
	t.Run("one member", func(t *testing.T) { undoWithOneMember(s.In(t)) })
	t.Run("one member and a pointer", func(t *testing.T) { pointerBeyondOneMember(s.In(t)) })
}

func recoverWithWrongClock(s *shoptest.Shop, film []byte) {
	target := s.TempDir()
	s.Ahead = -20 * 365 * 24 * time.Hour
	args := []string{"recover", "--phrase-file", s.Kit, "--target", target, "--first", "*.sql"}
	out, errs := s.Run(0, args...)
	s.Has(errs, "clock is")
	if first := strings.Index(out, `--first "*.sql" is ready: 1 file`); first < 0 || first > strings.Index(out, "host web") {
		s.Errorf("the newer host's file did not come first:\n%s", out)
	}
	if !bytes.Equal(s.Restored(target, "web", "film"), film) || string(s.Restored(target, "db", "shop.sql")) != "encrypted" {
		s.Error("not the newest files")
	}
	s.Has(s.Read(filepath.Join(target, restore.ReportName)), `shop.sql","size":9`, `"states":{"restored":2}`)
	s.Run(0, args...)
	s.Has(s.Read(filepath.Join(target, restore.ReportName)), `"states":{"unchanged":2}`)
	s.Run(0, "restore", "--at", "0s", "--host", "db", "--dry-run", "--target", target) // by the members' clocks
	s.On("first")
	s.Run(exit.Usage.Code, args...) // an enrolled device's profile is not taken over
}

// A program has changed a first file, and the same command runs again.
func recoverAgain(s *shoptest.Shop) {
	target := s.TempDir()
	args := []string{"recover", "--phrase-file", s.Kit, "--target", target, "--first", "*.sql"}
	s.Run(0, args...)
	file, later := filepath.Join(target, "db", snapshot.PathIn(s.Path("db", "shop.sql"))), time.Now().Add(time.Hour)
	s.Must(os.WriteFile(file, []byte("new orders"), 0o600))
	for _, at := range []time.Time{time.Unix(1e9, 0), later} { // the new machine's clock may be behind
		s.Must(os.Chtimes(file, at, at))
		s.Run(exit.Unread.Code, args...)
		s.Has(s.Read(filepath.Join(target, restore.ReportName)), `"states":{"kept":1,"unchanged":1}`)
	}
	s.Run(0, append(args, "--overwrite", "if-newer")...)
	s.Has(s.Read(file), "new orders")
	s.Run(0, append(args, "--overwrite", "if-changed")...)
	s.Has(s.Read(file), "encrypted")
}

// A restore with --delete into a folder that holds the device's keys leaves the device able to work.
func restoreAroundKeys(s *shoptest.Shop) {
	s.On("first")
	for range 2 {
		_, errs := s.Run(0, "restore", "latest:"+snapshot.PathIn(s.Path("db")), "--target", os.Getenv(cli.EnvHome), "--delete")
		s.Has(errs, "holds this machine's holdfast keys")
	}
}

// A report in the target does not take the place of a restored file, and is not deleted with the surplus.
func reportInTarget(s *shoptest.Shop) {
	s.On("first")
	target := s.TempDir()
	file, report := filepath.Join(target, "shop.sql"), filepath.Join(target, "report")
	restore := func(code int, more ...string) {
		s.Helper()
		s.Run(code, append([]string{"restore", "latest:" + snapshot.PathIn(s.Path("db")), "--target", target}, more...)...)
	}
	restore(exit.Unread.Code, "--report", file, "--overwrite", "never")
	restore(exit.Usage.Code, "--report", file)
	s.Has(s.Read(file), "encrypted")
	for range 2 {
		restore(0, "--report", report, "--delete")
		s.Has(s.Read(report), `"states":{"unchanged":1}`)
	}
	outside := s.TempDir()
	victim := filepath.Join(outside, "victim")
	s.Must(os.WriteFile(victim, nil, 0o600))
	if os.Symlink(victim, filepath.Join(target, "link")) != nil || os.Symlink(outside, filepath.Join(target, "logs")) != nil {
		return // this system has no links
	}
	restore(exit.Usage.Code, "--report", filepath.Join(target, "link"))
	restore(exit.Usage.Code, "--report", filepath.Join(target, "logs", "victim"))
	if text := s.Read(victim); text != "" {
		s.Errorf("written through a link: %s", text)
	}
}

func recoverByPointer(s *shoptest.Shop) {
	machine := filepath.Base(s.Name())
	s.On("first")
	text, _ := s.Run(0, "vault", "pointer", "--phrase-file", s.Kit)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, "<p>%s</p>", text) }))
	defer server.Close()
	s.On(machine)
	_, words, _ := strings.Cut(s.Read(s.Kit), "phrase: ")
	words, _, _ = strings.Cut(words, "\n")
	s.Must(os.WriteFile(s.Path("words"), []byte(words), 0o600))
	s.Must(os.WriteFile(s.Path("other"), []byte(strings.Repeat("abandon ", 23)+"art"), 0o600))
	s.Run(exit.Integrity.Code, "recover", "--phrase-file", s.Path("other"), "--pointer", server.URL)
	s.Run(0, "recover", "--phrase-file", s.Path("words"), "--pointer", server.URL)
	for file, warns := range map[string]bool{"words": false, "other": true} {
		_, errs := s.Run(0, "vault", "pointer", "--phrase-file", s.Path(file), "--address", s.Net.Bootstrap()[0])
		if strings.Contains(errs, "match no vault") != warns {
			s.Errorf("pointer signed with %s: %q", file, errs)
		}
	}
}

// The kit's pointer is asked only when its addresses fail, and counts only with the owner's signature.
func recoverByKitPointer(s *shoptest.Shop) {
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		http.ServeFile(w, r, s.Path("published"))
	}))
	defer server.Close()
	live, page, stale := s.Net.Bootstrap()[0], s.Path("pointed.html"), s.Path("stale")
	create := []string{"vault", "create", "second", "--bootstrap", live, "--yes", "--kit", s.Path("second"), "--pointer"}
	s.Run(exit.Usage.Code, append(create, "no place")...)
	s.Run(0, append(create, server.URL)...)
	s.Has(s.Read(s.Path("second")), "pointer: "+server.URL)
	s.Run(0, "vault", "paper", "--phrase-file", s.Kit, "--pointer", server.URL, "--page", page)
	s.Has(s.Read(page), "--pointer "+server.URL)
	s.Run(0, "recover", "--phrase-file", page)
	if asked.Load() > 0 {
		s.Error("the pointer was fetched although the kit's addresses work")
	}
	kit, err := local.ReadKit(strings.NewReader(s.Read(page)))
	s.Must(err)
	kit.Bootstrap = []string{fmt.Sprintf("/ip4/127.0.0.1/tcp/%d%s", deadport.New(s).Port(), live[strings.Index(live, "/p2p/"):])}
	s.Must(os.WriteFile(stale, []byte(kit.Text()), 0o600))
	publish := func(signer string) {
		text, _ := s.Run(0, "vault", "pointer", "--phrase-file", signer, "--address", live)
		s.Must(os.WriteFile(s.Path("published"), []byte(text), 0o600))
	}
	publish(s.Kit)
	if s.Run(0, "recover", "--phrase-file", stale, "--name", "remembered"); asked.Load() > 0 {
		s.Error("the pointer was fetched although the address book has the node")
	}
	s.Must(os.Remove(filepath.Join(os.Getenv(local.EnvHome), "addresses")))
	if s.Run(0, "recover", "--phrase-file", stale, "--name", "moved"); asked.Load() == 0 {
		s.Error("the pointer was not fetched")
	}
	s.Must(os.WriteFile(stale, []byte("pointer: "+server.URL+"\n"+kit.Entropy.Phrase()), 0o600))
	s.Run(0, "vault", "join", "--phrase-file", stale, "--name", "joined", "--device", "joined")
	publish(s.Path("second"))
	s.Run(exit.Integrity.Code, "recover", "--phrase-file", stale, "--name", "foreign")
}

func rewindIntoTrash(s *shoptest.Shop, good string) {
	machine, target := filepath.Base(s.Name()), filepath.Join(s.TempDir(), "new", "folder")
	s.On("first")
	list, _ := s.Run(0, "snapshots", "--host", "db")
	id := list[:8]
	s.Run(0, "forget", id, "--apply", "--phrase-file", s.Kit)
	s.On(machine)
	s.Run(0, "recover", "--phrase-file", s.Kit)
	list, _ = s.Run(0, "trash", "list")
	s.Has(list, id, "  db  ", "; until 2")
	rewind := []string{"restore", "--at", good, "--all-hosts", "--host", "db", "--target", target}
	_, errs := s.Run(exit.Failed.Code, rewind...)
	s.Has(errs, "in the trash, and was not restored: "+id)
	_, errs = s.Run(exit.Unread.Code, "restore", "--at", good, "--all-hosts", "--dry-run", "--target", target) // only host web
	s.Has(errs, "in the trash, and was not restored: "+id, "of host db; holdfast snapshots lists the later ones")
	refuseBeforeUndo(s, id)
	s.Run(exit.NoRight.Code, "trash", "undo", "--all")
	s.Run(exit.NoRight.Code, append(rewind, "--from-trash")...)
	_, errs = s.Run(0, append(rewind, "--from-trash", "--phrase-file", s.Kit)...)
	s.Has(errs, "the deletion of 1 snapshot is undone")
	if got := s.Restored(target, "db", "shop.sql"); string(got) != "good" {
		s.Errorf("rewound to %q", got)
	}
	s.On("first")
	s.Run(0, "forget", id, "--apply", "--phrase-file", s.Kit)
	out, _ := s.Run(0, "trash", "undo", "--all")
	s.Has(out, id+" is back")
	if list, _ = s.Run(0, "trash", "list"); list != "" {
		s.Errorf("still in the trash: %s", list)
	}
}

// Bad arguments leave a snapshot in the trash.
func refuseBeforeUndo(s *shoptest.Shop, id string) {
	restore := func(code int, args ...string) {
		s.Helper()
		s.Run(code, append([]string{"restore", "--from-trash", "--phrase-file", s.Kit}, args...)...)
		list, _ := s.Run(0, "trash", "list")
		s.Has(list, id)
	}
	restore(exit.Usage.Code, id, "--target", s.Path("out"), "--report", s.Path("absent", "report"))
	restore(exit.Failed.Code, id+":/elsewhere", "--target", s.Path("out"))
	restore(exit.Failed.Code, id, "--target", s.Kit)
	restore(exit.Failed.Code, id, "--target", filepath.Join(s.Kit, "below"))
}

// The only member that answers may have missed a deletion, or hide it.
func undoWithOneMember(s *shoptest.Shop) {
	s.On("first")
	s.Run(0, "guardian", "init", "--key", s.Path("anna.key"), "--name", "Anna")
	for _, name := range s.Net.Names()[1:] {
		_, err := s.Net.Break(s.Context(), testnet.Kill, name)
		s.Must(err)
	}
	for _, who := range [][]string{nil, {"--key", s.Path("anna.key")}} {
		_, errs := s.Run(exit.Network.Code, append([]string{"trash", "undo", "--all"}, who...)...)
		s.Has(errs, "there may be more in the trash")
	}
	s.Run(exit.Network.Code, "trash", "undo", "0123456789abcdef")
}

// The only member that the kit leads to may be cut off from the others, or hide them.
func pointerBeyondOneMember(s *shoptest.Shop) {
	text, _ := s.Run(0, "vault", "pointer", "--phrase-file", s.Kit, "--address", s.Net.BootstrapFile())
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, text) }))
	defer server.Close()
	kit := s.Path("cut-off")
	s.Must(os.WriteFile(kit, []byte("pointer: "+server.URL+"\n"+s.Read(s.Kit)), 0o600))
	for _, name := range []string{"published", "unpublished"} {
		_, errs := s.Run(0, "recover", "--phrase-file", kit, "--name", name)
		s.Has(errs, "at the kit's pointer")
		server.Close()
	}
}

// All snapshots of a second device are deleted.
func TestDeletedHostIsNamed(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	s.Backup("web", "page", []byte("hello"))
	s.On("till")
	s.Run(0, "vault", "join", "--phrase-file", s.Kit, "--device", "till", "--rights", "full")
	s.Backup("till", "sales", []byte("sold"))
	list, _ := s.Run(0, "snapshots", "--host", "till")
	s.Run(0, "forget", list[:8], "--apply", "--phrase-file", s.Kit)
	s.On("without till")
	_, errs := s.Run(exit.Unread.Code, "recover", "--phrase-file", s.Kit, "--target", s.TempDir())
	s.Has(errs, "snapshots were deleted: host till")
	rewind := []string{"restore", "--at", "2100-01-01", "--dry-run", "--target", s.TempDir()}
	_, errs = s.Run(0, rewind...) // takes the other device's
	s.Has(errs, "in the trash, and was not restored: "+list[:8])
	if _, errs = s.Run(0, append(rewind, "--all-hosts", "--host", "web")...); strings.Contains(errs, "not restored") {
		s.Errorf("a warning about a host that was not asked for: %s", errs)
	}
}

func recoverDespiteLoss(s *shoptest.Shop, film []byte, shards []string) {
	for _, path := range shards {
		s.Must(os.Remove(path))
	}
	target := s.TempDir()
	s.Run(exit.Lost.Code, "recover", "--phrase-file", s.Kit, "--target", target)
	s.Has(s.Read(filepath.Join(target, restore.ReportName)), `"states":{"lost":1,"restored":1}`)
	if s.Restored(target, "web", "film") != nil {
		s.Error("a damaged file was written unasked")
	}
	_, errs := s.Run(exit.Lost.Code, "restore", "latest", "--all-hosts", "--partial", "--target", target)
	var from int
	_, ranges, _ := strings.Cut(errs, "lacks bytes ")
	fmt.Sscanf(ranges, "%d-", &from)
	s.Has(s.Read(filepath.Join(target, restore.MissingName)), fmt.Sprintf(`"missing":[{"length":%d,"lost":true,"offset":%d}]`, len(film)-from, from))
	if want := append(slices.Clip(film[:from]), make([]byte, len(film)-from)...); from == 0 || !bytes.Equal(s.Restored(target, "web", "film"), want) {
		s.Errorf("the damaged file does not hold the first %d bytes and zeros", from)
	}
	s.Run(exit.Lost.Code, "restore", "latest", "--all-hosts", "--overwrite", "never", "--target", target)
}

// BenchmarkRecover compares recover --target on an empty machine with restore on the machine that made
// the backup: 1 GiB from four nodes, or 128 MiB with -short.
func BenchmarkRecover(b *testing.B) {
	s, size := shoptest.New(b), 1<<30
	if testing.Short() {
		size = 128 << 20
	}
	s.Must(os.Mkdir(s.Path("data"), 0o700))
	random, p := rand.NewChaCha8([32]byte{}), make([]byte, 16<<20)
	for i := range size / len(p) {
		random.Read(p)
		s.Must(os.WriteFile(s.Path("data", fmt.Sprint(i)), p, 0o600))
	}
	s.Run(0, "backup", s.Path("data"))
	s.Must(os.RemoveAll(s.Path("data")))
	timed := func(machine string, args ...string) float64 {
		s.On(machine)
		start := time.Now()
		s.Run(0, append(args, "--target", s.Path("out"))...)
		took := time.Since(start).Seconds()
		s.Must(os.RemoveAll(s.Path("out")))
		return took
	}
	timed("first", "restore", "latest") // the nodes' files are in the page cache for both
	var plain, recovery, runs float64
	for b.Loop() {
		runs++
		plain += timed("first", "restore", "latest")
		recovery += timed(fmt.Sprint("new", runs), "recover", "--phrase-file", s.Kit)
	}
	b.ReportMetric(plain/runs, "restore-s")
	b.ReportMetric(recovery/runs, "recover-s")
	b.ReportMetric(recovery/plain, "recover/restore")
}
