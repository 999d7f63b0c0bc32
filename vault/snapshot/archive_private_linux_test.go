package snapshot

import (
	"errors"
	"os"
	"testing"
)

func TestLinkIntoAPrivateFolderIsRecorded(t *testing.T) {
	t.Chdir(t.TempDir())
	for dir, mode := range map[string]os.FileMode{"open": 0o755, "closed": 0o710} {
		if err := errors.Join(
			os.MkdirAll(dir+"/data", 0o755), os.WriteFile(dir+"/data/f", []byte("x"), 0o644),
			os.Chmod(".", 0o700), os.Chmod(dir, mode), os.Chmod(dir+"/data", 0o755),
			os.Symlink(dir+"/data", "to-"+dir), os.Symlink(dir+"/data/f", "file-"+dir), os.Symlink("data", dir+"/near"),
		); err != nil {
			t.Fatal(err)
		}
	}
	for given, want := range map[string]bool{
		"to-closed": true, "to-closed/f": true, "file-closed": true,
		"to-open": false, "to-open/f": false, "file-open": false, "closed/data": false, "closed/near": false, ".": false,
	} {
		var a Archiver
		if _, _, _, err := a.Paths(t.Context(), []string{given}); err != nil || a.Private() != want {
			t.Errorf("%s: private is %v, %v", given, a.Private(), err)
		}
	}
}
