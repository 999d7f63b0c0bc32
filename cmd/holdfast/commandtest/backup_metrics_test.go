//go:build slow

package commandtest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/backupcmd"
	"holdfast/internal/dev/reference"
	"holdfast/snapshot"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/news"
)

// What `backup --metrics-textfile` writes has the form that
// Prometheus reads, whatever a path holds.
func TestBackupMetrics(t *testing.T) {
	path := filepath.Join(t.TempDir(), "shop.prom")
	r := backuprun.Result{Snapshot: snapshot.Snapshot{Host: "web-01"}}
	if err := backupcmd.WriteMetrics(path, backuprun.Backup{Paths: []string{"/srv/a \"b\"\n\\c", "/srv/\xff"}}, r, 1500*time.Millisecond, []news.News{{Kind: news.NewsRequest, Open: true}, {Kind: news.NewsCharter}}, nil); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	line := regexp.MustCompile(`^(# (HELP|TYPE) )?(holdfast_(?:backup|vault)_[a-z_]+)( .*|\{source="web-01:/srv/a \\"b\\"\\n\\\\c /srv/\x{FFFD}"(?:,kind="[a-z_]+")?\} [0-9.e+-]+)$`)
	written := map[string]bool{}
	for _, l := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		m := line.FindStringSubmatch(l)
		if m == nil {
			t.Fatalf("%q", l)
		}
		written[m[3]] = true
	}
	for _, line := range []string{`,kind="request"} 1`, `,kind="charter"} 1`, `,kind="veto"} 0`, "holdfast_vault_news_open{"} {
		if !strings.Contains(string(text), line) {
			t.Errorf("no %s", line)
		}
	}
	if len(written) != 11 || !strings.Contains(string(text), "holdfast_backup_duration_seconds{") {
		t.Errorf("%v", written)
	}
}

func TestMetricReference(t *testing.T) {
	path, later := filepath.Join(t.TempDir(), "shop.prom"), time.Unix(2e9, 0)
	if err := backupcmd.WriteMetrics(path, backuprun.Backup{}, backuprun.Result{}, 0, []news.News{}, []catalog.Source{{Due: later, Ended: later}}); err != nil {
		t.Fatal(err)
	}
	reference.CheckTextfile(t, "backup", path)
}
