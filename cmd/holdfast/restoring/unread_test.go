//go:build slow

package restoring

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

func TestUnnamedUnreadIsTold(t *testing.T) {
	for _, unread := range []int64{1, 2} {
		a, _, errs := clitest.New()
		info := snapshot.Snapshot{Stats: snapshot.Stats{Unread: unread}, Unread: []snapshot.Unread{{Path: []byte("/srv/a")}}}
		TellUnread(a, catalog.Snapshot{Info: info}, "/srv/z", restorer.Options{})
		if told := strings.Contains(errs.String(), "may lack"); told != (unread > 1) {
			t.Errorf("%d unread: %q", unread, errs)
		}
	}
}

func TestReportNamesWhatABackupMissed(t *testing.T) {
	unread := catalog.Snapshot{Info: snapshot.Snapshot{Stats: snapshot.Stats{Unread: 1}, Unread: []snapshot.Unread{{Path: []byte("/db/wal")}}}}
	a, _, _ := clitest.New()
	report := newReport(a, Flags{Report: filepath.Join(t.TempDir(), "report")})
	report.ended(restore.Ended{Snapshot: unread, Path: "/"})
	err := report.finish(nil)
	if p, _ := os.ReadFile(report.file.Path); err != nil || !strings.Contains(string(p), `"path":"/db/wal"`) {
		t.Errorf("the report: %s, %v", p, err)
	}
}

// Whoever names a partial snapshot hears that it has not all.
func TestPartialIsTold(t *testing.T) {
	for _, partial := range []bool{true, false} {
		a, _, errs := clitest.New()
		a.Quiet = true
		TellUnread(a, catalog.Snapshot{Info: snapshot.Snapshot{Partial: partial}}, "/", restorer.Options{})
		if told := strings.Contains(errs.String(), "is partial"); told != partial {
			t.Errorf("partial %v: %q", partial, errs)
		}
	}
}

// Whoever restores a folder by the name of a link to it hears where the files are.
func TestLinkIsTold(t *testing.T) {
	for target, want := range map[string]string{"": "", "releases/42": ":/srv/releases/42\n", "/data/shop": ":/data/shop\n"} {
		a, _, errs := clitest.New()
		a.Quiet = true
		tellLink(a, catalog.Snapshot{}, "/srv/current", target)
		if got := errs.String(); !strings.HasSuffix(got, want) || (got == "") != (want == "") {
			t.Errorf("%q: %q", target, got)
		}
	}
}
