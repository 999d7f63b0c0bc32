package dbfolder

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/powercut"
)

func TestPowerCutLeavesNoHalfFolderThatStarts(t *testing.T) {
	disk := powercut.New(t)
	dir := filepath.Join(disk.Dir, "db")
	_, err := jobOf(t, postgres, tarOf(), firstWAL).Restore(t.Context(), dir)
	must(t, err)
	done := disk.Now()
	disk.EachCut(t, func(cut powercut.Cut) {
		if _, absent := os.Stat(filepath.Join(dir, versionName)); absent != nil && cut.Step < done {
			return
		}
		for name, want := range map[string]string{
			versionName: "15", "base/1/1259": "rows", "pg_wal/" + firstWAL: "0123456789", "postgresql.auto.conf": "archive_mode = off", "recovery.signal": "",
		} {
			if !strings.Contains(read(t, dir, name), want) {
				t.Errorf("%s lacks %q", name, want)
			}
		}
	})
}
