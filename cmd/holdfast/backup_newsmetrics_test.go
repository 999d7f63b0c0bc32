package main

import (
	"os"
	"path/filepath"
	"testing"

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
