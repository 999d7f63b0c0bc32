//go:build slow

package commandtest

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/cmd/holdfast/backupcmd"
	"holdfast/cmd/holdfast/textfile"
	"holdfast/internal/dev/effort"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault/backuprun"
	"holdfast/vault/news"
)

func TestFailedBackupUpdatesOnlyNewsMetrics(t *testing.T) {
	b, items := backuprun.Backup{Paths: []string{`/srv/"} 1 holdfast_vault_news`}}, []news.News{{Kind: news.NewsKinds()[0], Open: true}}
	updated, fresh := filepath.Join(t.TempDir(), "a.prom"), filepath.Join(t.TempDir(), "b.prom")
	for _, err := range []error{
		textfile.UpdateNews(updated, items), // there is no file yet
		backupcmd.WriteMetrics(updated, b, backuprun.Result{}, 0, []news.News{}, nil),
		textfile.UpdateNews(updated, items),
		backupcmd.WriteMetrics(updated, b, backuprun.Result{}, 0, nil, nil), // it could not look for news
		backupcmd.WriteMetrics(fresh, b, backuprun.Result{}, 0, items, nil),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	got, _ := os.ReadFile(updated)
	if want, err := os.ReadFile(fresh); err != nil || string(got) != string(want) {
		t.Errorf("got\n%s\nwant\n%s%v", got, want, err)
	}
}

// A thief of the words takes a device's rights, then revokes it, and deletes a snapshot.
func TestDeviceWithoutRightsHearsNews(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	s.Backup("first", "f", []byte("orders"))
	enrol := func(rights, invite string) {
		s.On("first")
		s.Run(0, "vault", "device", "add", s.Path("request"), "--rights", rights, "--phrase-file", s.Kit, "--invite", s.Path(invite))
		s.On("web")
	}
	s.On("web")
	s.Run(0, "vault", "join", "--request", s.Path("request"), "--name", "shop", "--device", "web")
	enrol("read", "invite")
	s.Run(0, "vault", "join", "--invite", s.Path("invite"), "--name", "shop")
	backup := []string{"backup", s.Path("first"), "--metrics-textfile", s.Path("metrics")}
	s.On("first")
	s.Run(0, "forget", "latest", "--apply", "--phrase-file", s.Kit)
	s.On("web")
	_, errs := s.Run(13, backup...)
	s.Has(errs, "trash undo")

	enrol("full", "second invite")
	s.Run(0, "news", "--seen")
	s.Run(0, backup...)
	s.Has(s.Read(s.Path("metrics")), `kind="release"} 0`)
	s.On("first")
	s.Run(0, "vault", "device", "revoke", "web", "--phrase-file", s.Kit)
	s.Run(0, "forget", "latest", "--apply", "--phrase-file", s.Kit)
	s.On("web")
	for _, command := range [][]string{backup, {"snapshots"}, {"status"}, {"news"}} {
		_, errs := s.Run(13, command...)
		s.Has(errs, "trash undo", "the device was revoked")
	}
	s.Has(s.Read(s.Path("metrics")), `kind="release"} 1`)
}

// A thief of the words shortens a device's grant, so that members keep the owner's later entries from it.
func TestDeviceWithShortenedGrantHearsNews(t *testing.T) {
	effort.Slow(t)
	var ahead atomic.Int64
	s := shoptest.NewAt(t, func(string) func() time.Time {
		return func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	s.On("web")
	s.Run(0, "vault", "join", "--request", s.Path("request"), "--name", "shop", "--device", "web")
	s.On("first")
	add := []string{"vault", "device", "add", s.Path("request"), "--rights", "append", "--phrase-file", s.Kit, "--invite"}
	s.Run(0, append(add, s.Path("invite"))...)
	s.On("web")
	s.Run(0, "vault", "join", "--invite", s.Path("invite"), "--name", "shop")
	s.Backup("web", "f", []byte("orders"))
	s.On("first")
	s.Run(0, append(add, s.Path("second invite"), "--expires", "60s")...)
	s.Ahead = 2 * time.Minute
	ahead.Store(int64(s.Ahead))
	s.On("web")
	for _, command := range [][]string{{"backup", s.Path("web")}, {"status"}} {
		_, errs := s.Run(13, command...)
		s.Has(errs, "was enrolled", "refuse its grant")
	}
	out, _ := s.Run(0, "news")
	s.Has(out, "was enrolled")
}
