package seats

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestAFolderIsFoundOnOtherMounts(t *testing.T) {
	f := Folder{ID: "a", Path: filepath.FromSlash("/media/usb/backups/shop")}
	l := Layout{Folders: []Folder{{ID: "b", Path: "elsewhere"}, f}}
	disk, clone, stranger := t.TempDir(), t.TempDir(), t.TempDir()
	want := []string{filepath.Join(disk, "backups", "shop"), clone}
	for _, one := range []Folder{{ID: "a", Path: want[0]}, {ID: "a", Path: clone}, {ID: "c", Path: stranger}} {
		if err := errors.Join(os.MkdirAll(one.Dir(), 0o700), os.WriteFile(one.Mark(), nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if got := l.findBelow([]string{stranger, disk, filepath.Join(disk, "backups"), clone}, f); !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
	if held, _ := l.HeldBy(clone); held != f {
		t.Errorf("the clone holds %+v", held)
	}
	if held, found := l.HeldBy(stranger); found {
		t.Errorf("another store's folder is taken for %+v", held)
	}
}
