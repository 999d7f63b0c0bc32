package linkguard

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"
)

func TestFolderStaysWhenALinkTakesItsName(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root pins folders")
	}
	dir, outside := t.TempDir(), t.TempDir()
	if err := os.Mkdir(dir+"/site", 0o700); err != nil {
		t.Fatal(err)
	}
	err := PinPath(dir+"/site/new", func(path string) error {
		swap := errors.Join(os.Rename(dir+"/site", dir+"/moved"), os.Symlink(outside, dir+"/site"), os.Lchown(dir+"/site", 4321, 4321))
		return errors.Join(swap, os.Mkdir(path, 0o700))
	})
	if _, absent := os.Stat(dir + "/moved/new"); err != nil || absent != nil {
		t.Errorf("the opened folder has not got the new name: %v, %v", err, absent)
	}
	if err := PinPath(dir+"/site/new", os.Remove); !errors.Is(err, ErrForeignLink) {
		t.Errorf("another user's link to root's folder: %v", err)
	}
}

func TestErrorsNameTheCallersPath(t *testing.T) {
	path := t.TempDir() + "/absent"
	if err := PinPath(path, os.Remove); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), path) {
		t.Error(err)
	}
}
