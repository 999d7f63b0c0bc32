package pinned

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"

	"holdfast/internal/system/linkguard"
)

func TestFolderStaysWhenALinkTakesItsName(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root pins folders")
	}
	dir, outside := t.TempDir(), t.TempDir()
	if err := Mkdir(dir + "/site"); err != nil {
		t.Fatal(err)
	}
	err := At(dir+"/site/new", func(path string) error {
		swap := errors.Join(os.Rename(dir+"/site", dir+"/moved"), os.Symlink(outside, dir+"/site"), os.Lchown(dir+"/site", 4321, 4321))
		return errors.Join(swap, os.Mkdir(path, 0o700))
	})
	if _, absent := os.Stat(dir + "/moved/new"); err != nil || absent != nil {
		t.Errorf("the opened folder has not got the new name: %v, %v", err, absent)
	}
	for _, err := range []error{Mkdir(dir + "/site/new"), Remove(dir + "/site/new"), Rename(dir+"/moved/new", dir+"/site/new")} {
		if !errors.Is(err, linkguard.ErrForeignLink) {
			t.Errorf("another user's link to root's folder: %v", err)
		}
	}
}

func TestErrorsNameTheCallersPath(t *testing.T) {
	from, to := t.TempDir()+"/absent", t.TempDir()+"/new"
	if err := Rename(from, to); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), from+" "+to) {
		t.Error(err)
	}
}
