package main

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/vault"
	"holdfast/vault/news"
)

func TestFailedBackupUpdatesOnlyNewsMetrics(t *testing.T) {
	b, items := vault.Backup{Paths: []string{`/srv/"} 1 holdfast_vault_news`}}, []news.News{{Kind: news.NewsKinds()[0], Open: true}}
	updated, fresh := filepath.Join(t.TempDir(), "a.prom"), filepath.Join(t.TempDir(), "b.prom")
	for _, err := range []error{
		updateNewsMetrics(updated, items), // there is no file yet
		writeMetrics(updated, b, vault.Result{}, 0, []news.News{}, nil),
		updateNewsMetrics(updated, items),
		writeMetrics(updated, b, vault.Result{}, 0, nil, nil), // it could not look for news
		writeMetrics(fresh, b, vault.Result{}, 0, items, nil),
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
	s := newShop(t)
	s.backup("first", "f", []byte("orders"))
	enrol := func(rights, invite string) {
		s.on("first")
		s.run(0, "vault", "device", "add", s.path("request"), "--rights", rights, "--phrase-file", s.kit, "--invite", s.path(invite))
		s.on("web")
	}
	s.on("web")
	s.run(0, "vault", "join", "--request", s.path("request"), "--name", "shop", "--device", "web")
	enrol("read", "invite")
	s.run(0, "vault", "join", "--invite", s.path("invite"), "--name", "shop")
	backup := []string{"backup", s.path("first"), "--metrics-textfile", s.path("metrics")}
	s.on("first")
	s.run(0, "forget", "latest", "--apply", "--phrase-file", s.kit)
	s.on("web")
	_, errs := s.run(13, backup...)
	s.has(errs, "release undo")

	enrol("full", "second invite")
	s.run(0, "news", "--seen")
	s.run(0, backup...)
	s.has(s.read(s.path("metrics")), `kind="release"} 0`)
	s.on("first")
	s.run(0, "vault", "device", "revoke", "web", "--phrase-file", s.kit)
	s.run(0, "forget", "latest", "--apply", "--phrase-file", s.kit)
	s.on("web")
	for _, command := range [][]string{backup, {"snapshots"}, {"status"}, {"news"}} {
		_, errs := s.run(13, command...)
		s.has(errs, "release undo", "the device was revoked")
	}
	s.has(s.read(s.path("metrics")), `kind="release"} 1`)
}

// A thief of the words shortens a device's grant, so that members keep the owner's later entries from it.
func TestDeviceWithShortenedGrantHearsNews(t *testing.T) {
	var ahead atomic.Int64
	s := newShopAt(t, func(string) func() time.Time {
		return func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	s.on("web")
	s.run(0, "vault", "join", "--request", s.path("request"), "--name", "shop", "--device", "web")
	s.on("first")
	add := []string{"vault", "device", "add", s.path("request"), "--rights", "append", "--phrase-file", s.kit, "--invite"}
	s.run(0, append(add, s.path("invite"))...)
	s.on("web")
	s.run(0, "vault", "join", "--invite", s.path("invite"), "--name", "shop")
	s.backup("web", "f", []byte("orders"))
	s.on("first")
	s.run(0, append(add, s.path("second invite"), "--expires", "60s")...)
	s.ahead = 2 * time.Minute
	ahead.Store(int64(s.ahead))
	s.on("web")
	for _, command := range [][]string{{"backup", s.path("web")}, {"status"}} {
		_, errs := s.run(13, command...)
		s.has(errs, "was enrolled", "refuse its grant")
	}
	out, _ := s.run(0, "news")
	s.has(out, "was enrolled")
}
